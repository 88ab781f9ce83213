using System.Net;
using Barnabas.Transport;

namespace Barnabas.Client.Tests.Support;

/// <summary>Imitates Apache Kafka 4.1, which has neither lock renewal nor record limits, by lowering the share API versions that a broker advertises.</summary>
internal sealed class ShareVersion1Transport(ITransport inner) : ITransport
{
    public ValueTask<ITransportListener> ListenAsync(string host, int port) => inner.ListenAsync(host, port);

    public async ValueTask<ITransportConnection> ConnectAsync(string host, int port, CancellationToken cancellationToken) =>
        new Connection(await inner.ConnectAsync(host, port, cancellationToken));

    private sealed class Connection(ITransportConnection inner) : ITransportConnection
    {
        private long _lastSixBytes;
        private int _patches;

        public IPEndPoint RemoteEndPoint => inner.RemoteEndPoint;

        public IPEndPoint LocalEndPoint => inner.LocalEndPoint;

        public async ValueTask<int> ReceiveAsync(Memory<byte> buffer, CancellationToken cancellationToken)
        {
            var count = await inner.ReceiveAsync(buffer, cancellationToken);
            for (var i = 0; i < count && _patches < 2; i++)
            {
                _lastSixBytes = ((_lastSixBytes << 8) | buffer.Span[i]) & 0xFFFF_FFFF_FFFF;
                // The API key of ShareFetch or ShareAcknowledge, and the versions 1 to 2.
                if (_lastSixBytes is 0x004E_0001_0002 or 0x004F_0001_0002)
                    (buffer.Span[i], _patches) = (1, _patches + 1);
            }

            return count;
        }

        public ValueTask SendAsync(IReadOnlyList<ReadOnlyMemory<byte>> gathered, CancellationToken cancellationToken) =>
            inner.SendAsync(gathered, cancellationToken);

        public void Abort(string reason) => inner.Abort(reason);

        public ValueTask DisposeAsync() => inner.DisposeAsync();
    }
}
