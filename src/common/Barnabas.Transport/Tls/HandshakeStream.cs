using Barnabas.Transport.Server;

namespace Barnabas.Transport.Tls;

/// <summary>
/// The stream below a server's SslStream. For a rejected client certificate, SslStream sends internal_error or no alert, and revocation is checked only
/// after its last messages. This stream therefore buffers handshake messages until the next read, so that an alert can replace the last ones. The stream
/// holds a CPU permit from the end of each read to the start of the next, because SslStream does its computation between reads.
/// </summary>
internal sealed class HandshakeStream(ITransportConnection connection, CpuGate gate) : TransportStream(connection)
{
    private const byte AlertRecord = 21;
    private const byte FatalLevel = 2;

    // Null after the handshake.
    private List<byte>? _buffered = [];
    private bool _hasPermit;

    public override ValueTask<int> ReadAsync(Memory<byte> buffer, CancellationToken cancellationToken = default) =>
        _buffered is not null ? SendAndReadAsync(buffer, cancellationToken) : base.ReadAsync(buffer, cancellationToken);

    public override ValueTask WriteAsync(ReadOnlyMemory<byte> buffer, CancellationToken cancellationToken = default)
    {
        if (_buffered is null)
            return base.WriteAsync(buffer, cancellationToken);
        _buffered.AddRange(buffer.Span);
        return ValueTask.CompletedTask;
    }

    /// <summary>Sends the buffered messages and stops buffering.</summary>
    public async ValueTask EndHandshakeAsync(CancellationToken cancellationToken)
    {
        await SendBufferedAsync(cancellationToken);
        _buffered = null;
    }

    /// <summary>
    /// Replaces the buffered messages with an unencrypted fatal alert. A TLS 1.2 client reads the alert. A TLS 1.3 client expects an encrypted
    /// record and fails with a TLS error, which Kafka's clients report as an authentication failure instead of retrying.
    /// </summary>
    public void ReplaceWithAlert(TlsAlert alert) => _buffered = [AlertRecord, 3, 3, 0, 2, FatalLevel, (byte)alert];

    public bool HasBufferedMessages => _buffered is { Count: > 0 };

    /// <summary>Must be called when SslStream's handshake has ended, whether or not it succeeded.</summary>
    public void ReleasePermit()
    {
        if (Interlocked.Exchange(ref _hasPermit, false))
            gate.Release();
    }

    private async ValueTask<int> SendAndReadAsync(Memory<byte> buffer, CancellationToken cancellationToken)
    {
        ReleasePermit();
        await SendBufferedAsync(cancellationToken);
        var read = await base.ReadAsync(buffer, cancellationToken);
        if (read > 0)
        {
            await gate.WaitAsync(cancellationToken);
            _hasPermit = true;
        }
        return read;
    }

    private ValueTask SendBufferedAsync(CancellationToken cancellationToken)
    {
        if (_buffered is not { Count: > 0 } messages)
            return ValueTask.CompletedTask;
        _buffered = [];
        return base.WriteAsync(messages.ToArray(), cancellationToken);
    }
}
