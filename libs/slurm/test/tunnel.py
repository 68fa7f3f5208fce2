"""tunnel.py NAME LOCAL PEER: creates a tun device, and exchanges its packets with a peer over UDP."""
import fcntl
import os
import select
import socket
import struct
import sys

TUNSETIFF, IFF_TUN, IFF_NO_PI, PORT = 0x400454CA, 0x0001, 0x1000, 51820
name, local, peer = sys.argv[1:]
device = os.open("/dev/net/tun", os.O_RDWR)
fcntl.ioctl(device, TUNSETIFF, struct.pack("16sH", name.encode(), IFF_TUN | IFF_NO_PI))
udp = socket.socket(socket.AF_INET, socket.SOCK_DGRAM)
udp.bind((local, PORT))
while True:
    for source in select.select([device, udp], [], [])[0]:
        try:
            if source is udp:
                os.write(device, udp.recv(65536))
            else:
                udp.sendto(os.read(device, 65536), (peer, PORT))
        except OSError:
            pass  # The link is not up yet, so the packet is lost.
