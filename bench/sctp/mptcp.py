"""A transfer over the kernel's MPTCP, which Node cannot open: mptcp.py ADDRESS [BYTES]. Without BYTES it receives. The sender prints Mbit/s."""
import socket
import sys
import time

IPPROTO_MPTCP = 262
end = socket.socket(socket.AF_INET, socket.SOCK_STREAM, IPPROTO_MPTCP)
place = (sys.argv[1], 5001)
if len(sys.argv) > 2:
    end.connect(place)
    end.sendall(bytes(int(sys.argv[2])))
    end.shutdown(socket.SHUT_WR)
    print(end.recv(100).decode())
else:
    end.bind(place)
    end.listen()
    print('ready', flush=True)
    peer, _ = end.accept()
    peer.recv(1)
    start = time.monotonic()
    size = sum(map(len, iter(lambda: peer.recv(1 << 20), b'')))
    peer.sendall(str(size * 8 / (time.monotonic() - start) / 1e6).encode())
