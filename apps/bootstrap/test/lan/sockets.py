"""The programs of translation-real.test.ts.

serve ADDRESS:PORT...: replies over TCP and UDP with the client's address, a space and the request, until its input ends.
tcp|udp ADDRESS:PORT BYTES SECONDS [SOURCE:PORT]: prints the address that the server saw, or "unreachable".
"""

import socket
import sys
import threading


def endpoint(text):
    address, port = text.split(":")
    return address, int(port)


def serve_tcp(server):
    while True:
        connection, (address, _) = server.accept()
        with connection, connection.makefile("rb") as request:
            connection.sendall(f"{address} ".encode() + request.read())


def serve_udp(server):
    while True:
        request, client = server.recvfrom(65535)
        server.sendto(f"{client[0]} ".encode() + request, client)


def serve(*endpoints):
    for local in map(endpoint, endpoints):
        udp = socket.socket(type=socket.SOCK_DGRAM)
        udp.bind(local)
        threading.Thread(target=serve_udp, args=[udp], daemon=True).start()
        threading.Thread(target=serve_tcp, args=[socket.create_server(local)], daemon=True).start()
    print("ready", flush=True)
    sys.stdin.read()


def call(protocol, target, size, seconds, source="0.0.0.0:0"):
    request = b"x" * int(size)
    client = socket.socket(type=socket.SOCK_STREAM if protocol == "tcp" else socket.SOCK_DGRAM)
    client.settimeout(float(seconds))
    client.bind(endpoint(source))
    try:
        client.connect(endpoint(target))
        client.sendall(request)
        if protocol == "tcp":
            client.shutdown(socket.SHUT_WR)
        response = client.makefile("rb").read() if protocol == "tcp" else client.recv(65535)
    except OSError:
        return "unreachable"
    address, echo = response.split(b" ")
    assert echo == request
    return address.decode()


if sys.argv[1] == "serve":
    serve(*sys.argv[2:])
else:
    print(call(*sys.argv[1:]))
