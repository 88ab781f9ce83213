using System.Net;
using System.Security.Cryptography.X509Certificates;

namespace Barnabas.Transport;

/// <summary>
/// A duplex byte stream. One receive and one send may be in progress at a time, on any thread. <see cref="Abort"/> is thread-safe and fails both with
/// <see cref="TransportException"/>.
/// </summary>
public interface ITransportConnection : IAsyncDisposable
{
    /// <summary>The peer's address.</summary>
    IPEndPoint RemoteEndPoint { get; }

    /// <summary>This side's address.</summary>
    IPEndPoint LocalEndPoint { get; }

    /// <summary>The peer's validated certificate; null without TLS or before the handshake.</summary>
    X509Certificate2? PeerCertificate => null;

    /// <summary>Whether the process was almost out of file descriptors when it accepted this connection.</summary>
    internal bool UsesReservedDescriptor => false;

    /// <summary>Reports that a handshake over this connection failed, so that the next connection to the same name prefers another address.</summary>
    internal void OnHandshakeFailed() { }

    /// <summary>
    /// Reads at least one byte into <paramref name="buffer"/>, or returns 0 at the end of the stream. With an empty buffer, waits for data or the end of the
    /// stream and returns 0, so that an idle connection needs no buffer.
    /// </summary>
    /// <exception cref="TransportException">The connection is broken or aborted.</exception>
    /// <exception cref="OperationCanceledException">The token was cancelled; the connection stays usable.</exception>
    ValueTask<int> ReceiveAsync(Memory<byte> buffer, CancellationToken cancellationToken);

    /// <summary>Sends the segments in order, in one gathering write if possible. The memory must not change until the send completes.</summary>
    /// <exception cref="TransportException">The connection is broken or aborted.</exception>
    /// <exception cref="OperationCanceledException">The token was cancelled. Some bytes may have been sent, so the connection is aborted.</exception>
    ValueTask SendAsync(IReadOnlyList<ReadOnlyMemory<byte>> gathered, CancellationToken cancellationToken);

    /// <summary>Closes the connection immediately. Pending operations report the first reason given. Never throws.</summary>
    void Abort(string reason);
}
