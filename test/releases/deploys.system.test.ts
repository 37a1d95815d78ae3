import * as today from 'rserpool';
import { testSample } from './deploys/sample.ts';

testSample({ today });
