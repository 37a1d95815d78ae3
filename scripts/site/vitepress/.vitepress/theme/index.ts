/// <reference types="vitepress/client" />
import theme from 'vitepress/theme-without-fonts';
import './site.css'; // after the theme, whose rules it overrides

export default theme;
