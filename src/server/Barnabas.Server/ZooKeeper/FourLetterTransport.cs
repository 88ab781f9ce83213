using System.Net;
using Barnabas.Transport;

namespace Barnabas.Server.ZooKeeper;

/// <summary>Diverts four-letter commands from a controller's listeners. The controller sees such a connection close without a request.</summary>
internal sealed class FourLetterTransport(ITransport inner, FourLetterWords words) : ITransport
{
    public async ValueTask<ITransportListener> ListenAsync(string host, int port) => new Listener(await inner.ListenAsync(host, port), words);

    public async ValueTask<ITransportListener> ReserveAsync(string host, int port) => new Listener(await inner.ReserveAsync(host, port), words);

    public ValueTask<ITransportConnection> ConnectAsync(string host, int port, CancellationToken cancellationToken) =>
        inner.ConnectAsync(host, port, cancellationToken);

    public ITransport WithBuffers(int? receiveBytes, int? sendBytes) => new FourLetterTransport(inner.WithBuffers(receiveBytes, sendBytes), words);

    private sealed class Listener(ITransportListener inner, FourLetterWords words) : ITransportListener
    {
        public IPEndPoint LocalEndPoint => inner.LocalEndPoint;

        public void Listen() => inner.Listen();

        public async ValueTask<ITransportConnection> AcceptAsync(CancellationToken cancellationToken) =>
            new Connection(await inner.AcceptAsync(cancellationToken), words);

        public ValueTask DisposeAsync() => inner.DisposeAsync();
    }

    private sealed class Connection(ITransportConnection inner, FourLetterWords words) : ITransportConnection
    {
        private bool _isKafka;
        private volatile bool _hasResponded;

        public IPEndPoint RemoteEndPoint => inner.RemoteEndPoint;

        public IPEndPoint LocalEndPoint => inner.LocalEndPoint;

        bool ITransportConnection.UsesReservedDescriptor => inner.UsesReservedDescriptor;

        public ValueTask<int> ReceiveAsync(Memory<byte> buffer, CancellationToken cancellationToken) =>
            _isKafka ? inner.ReceiveAsync(buffer, cancellationToken) : ReceiveFirstAsync(buffer, cancellationToken);

        public ValueTask SendAsync(IReadOnlyList<ReadOnlyMemory<byte>> gathered, CancellationToken cancellationToken) =>
            inner.SendAsync(gathered, cancellationToken);

        // The controller aborts a connection at the end of its stream, which could discard the response. Disposal closes it in order.
        public void Abort(string reason)
        {
            if (!_hasResponded)
                inner.Abort(reason);
        }

        public ValueTask DisposeAsync() => inner.DisposeAsync();

        private async ValueTask<int> ReceiveFirstAsync(Memory<byte> buffer, CancellationToken cancellationToken)
        {
            var count = _hasResponded ? 0 : await inner.ReceiveAsync(buffer, cancellationToken);
            _isKafka = count > 0 && !FourLetterWords.StartsCommand(buffer.Span[0]);
            if (count == 0 || _isKafka)
                return count;
            await words.RespondAsync(inner, buffer[..count], cancellationToken);
            _hasResponded = true;
            return 0;
        }
    }
}
