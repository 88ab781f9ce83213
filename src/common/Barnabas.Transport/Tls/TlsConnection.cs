using System.Net;
using System.Net.Security;
using System.Security.Authentication;
using System.Security.Cryptography.X509Certificates;
using Barnabas.Protocol.Buffers;
using Barnabas.Transport.Server;
using Microsoft.Extensions.Logging;

namespace Barnabas.Transport.Tls;

/// <summary>
/// Wraps and owns a connection, adding TLS. A server performs the handshake in the first receive, on the connection's read loop, so that accepting never waits
/// for a peer. A client performs it while connecting.
/// </summary>
public sealed class TlsConnection : ITransportConnection
{
    private const int MaxRecordBytes = 16 * 1024;
    private const int FilePartBytes = 64 * 1024;
    private static readonly TimeSpan AlertLinger = TimeSpan.FromSeconds(1);

    private readonly ITransportConnection _inner;
    private readonly SslStream _tls;
    private readonly TlsContext _context;
    private readonly ILogger _logger;

    // Null for a client, and once a server's handshake has succeeded.
    private HandshakeStream? _handshake;

    private TlsConnection(ITransportConnection inner, TlsContext context, ILogger logger, HandshakeStream? handshake)
    {
        _inner = inner;
        _context = context;
        _logger = logger;
        _handshake = handshake;
        _tls = new SslStream(_handshake ?? new TransportStream(inner), leaveInnerStreamOpen: true);
    }

    /// <inheritdoc/>
    public IPEndPoint RemoteEndPoint => _inner.RemoteEndPoint;

    /// <inheritdoc/>
    public IPEndPoint LocalEndPoint => _inner.LocalEndPoint;

    /// <inheritdoc/>
    public X509Certificate2? PeerCertificate { get; private set; }

    bool ITransportConnection.UsesReservedDescriptor => _inner.UsesReservedDescriptor;

    /// <summary>Performs the client handshake and verifies the certificate against the host name.</summary>
    /// <exception cref="TransportException">The handshake failed.</exception>
    public static async ValueTask<TlsConnection> ConnectAsync(
        ITransportConnection inner,
        TlsContext context,
        string host,
        ILogger logger,
        CancellationToken cancellationToken
    )
    {
        ArgumentNullException.ThrowIfNull(context);
        var connection = new TlsConnection(inner, context, logger, handshake: null);
        try
        {
            await connection._tls.AuthenticateAsClientAsync(context.ClientOptions(host), cancellationToken);
            await CertificateValidator.CheckRevocationAsync(connection._tls, cancellationToken);
            connection.TakePeerCertificate();
            return connection;
        }
        catch (Exception e)
        {
            await connection.DisposeAsync();
            if (e is AuthenticationException or IOException)
                throw new TransportException($"SSL handshake failed: {Reason(e)}", e) { IsTlsHandshake = true };
            throw;
        }
    }

    /// <inheritdoc/>
    public async ValueTask<int> ReceiveAsync(Memory<byte> buffer, CancellationToken cancellationToken)
    {
        if (_handshake is { } handshake)
            await AcceptAsync(handshake, cancellationToken);
        try
        {
            return await _tls.ReadAsync(buffer, cancellationToken);
        }
        catch (Exception e) when (e is IOException or ObjectDisposedException or InvalidOperationException)
        {
            throw Broken(e);
        }
    }

    /// <inheritdoc/>
    public async ValueTask SendAsync(IReadOnlyList<ReadOnlyMemory<byte>> gathered, CancellationToken cancellationToken)
    {
        ArgumentNullException.ThrowIfNull(gathered);
        // Coalesce small segments, because each TLS record costs a header, a tag and a cipher operation.
        var record = ByteArrayPool.Instance.Rent(MaxRecordBytes);
        try
        {
            var held = 0;
            for (var i = 0; i < gathered.Count; i++)
            {
                var segment = gathered[i];
                if (held + segment.Length <= MaxRecordBytes)
                {
                    await CopyAsync(segment, record.AsMemory(held), cancellationToken);
                    held += segment.Length;
                    continue;
                }
                if (held > 0)
                    await _tls.WriteAsync(record.AsMemory(0, held), cancellationToken);
                held = 0;
                if (FileMemory.TryGet(segment, out _, out _, out _))
                    await SendFileRangeAsync(segment, cancellationToken);
                else
                    await _tls.WriteAsync(segment, cancellationToken);
            }
            if (held > 0)
                await _tls.WriteAsync(record.AsMemory(0, held), cancellationToken);
        }
        catch (OperationCanceledException)
        {
            Abort("a send was cancelled");
            throw;
        }
        catch (Exception e) when (e is IOException or ObjectDisposedException or InvalidOperationException)
        {
            throw Broken(e);
        }
        finally
        {
            ByteArrayPool.Instance.Return(record);
        }
    }

    /// <inheritdoc/>
    public void Abort(string reason) => _inner.Abort(reason);

    /// <inheritdoc/>
    public async ValueTask DisposeAsync()
    {
        await _tls.DisposeAsync();
        await _inner.DisposeAsync();
        PeerCertificate?.Dispose();
    }

    internal static TlsConnection Server(ITransportConnection inner, TlsContext context, CpuGate handshakes, ILogger logger) =>
        new(inner, context, logger, new HandshakeStream(inner, handshakes));

    // Accessing a file range as memory would load all of it until the response is disposed.
    private static async ValueTask CopyAsync(ReadOnlyMemory<byte> segment, Memory<byte> destination, CancellationToken cancellationToken)
    {
        if (!FileMemory.TryGet(segment, out var file, out var start, out var length))
        {
            segment.CopyTo(destination);
            return;
        }
        using var permit = await file.BeginReadAsync(cancellationToken);
        file.Read(start, destination.Span[..length]);
    }

    private async ValueTask SendFileRangeAsync(ReadOnlyMemory<byte> range, CancellationToken cancellationToken)
    {
        var part = ByteArrayPool.Instance.Rent(FilePartBytes);
        try
        {
            for (var start = 0; start < range.Length; start += FilePartBytes)
            {
                var length = Math.Min(FilePartBytes, range.Length - start);
                await CopyAsync(range.Slice(start, length), part, cancellationToken);
                await _tls.WriteAsync(part.AsMemory(0, length), cancellationToken);
            }
        }
        finally
        {
            ByteArrayPool.Instance.Return(part);
        }
    }

    private async ValueTask AcceptAsync(HandshakeStream handshake, CancellationToken cancellationToken)
    {
        try
        {
            try
            {
                await _tls.AuthenticateAsServerAsync(_context.ServerOptions(), cancellationToken);
            }
            catch (IndexOutOfRangeException e)
            {
                throw new AuthenticationException("The client's hello message is truncated.", e);
            }
            finally
            {
                handshake.ReleasePermit();
            }
            await CertificateValidator.CheckRevocationAsync(_tls, cancellationToken);
            TakePeerCertificate();
            await handshake.EndHandshakeAsync(cancellationToken);
            _handshake = null;
        }
        catch (Exception e) when (e is AuthenticationException or IOException or TlsException or InvalidOperationException)
        {
            var isPlaintext = e.Message.Contains("frame size", StringComparison.Ordinal);
            TlsLogMessages.HandshakeFailed(
                _logger,
                RemoteEndPoint,
                isPlaintext ? "the client does not use TLS; set its security.protocol to SSL or SASL_SSL" : Reason(e)
            );
            if (RejectionOf(e) is { } rejected)
                handshake.ReplaceWithAlert(rejected.Alert);
            if (handshake.HasBufferedMessages)
                await SendAlertAsync(handshake, cancellationToken);
            throw new TransportException($"SSL handshake failed: {Reason(e)}", e)
            {
                IsTlsHandshake = true,
                // A peer that only disconnects, such as a TCP health check, has not tried to log in.
                Login =
                    isPlaintext ? new("the listener requires TLS, but the client does not use it", IsMismatch: true)
                    : e is AuthenticationException ? new($"SSL handshake failed: {Reason(e)}", IsMismatch: false)
                    : null,
            };
        }
    }

    /// <summary>
    /// Sends the TLS alert, then waits briefly for the client to disconnect. Closing first with unread data would reset the connection, and the alert could
    /// be lost.
    /// </summary>
    private async ValueTask SendAlertAsync(HandshakeStream handshake, CancellationToken cancellationToken)
    {
        using var timeout = new CancellationTokenSource(AlertLinger, _context.Time);
        using var either = CancellationTokenSource.CreateLinkedTokenSource(timeout.Token, cancellationToken);
        try
        {
            await handshake.EndHandshakeAsync(either.Token);
            var discarded = new byte[1024];
            for (var reads = 0; reads < 16; reads++)
            {
                if (await _inner.ReceiveAsync(discarded, either.Token) == 0)
                    return;
            }
        }
        catch (Exception e) when (e is IOException or OperationCanceledException)
        {
            // The handshake failure is already logged, and the connection is closed next.
        }
    }

    private void TakePeerCertificate()
    {
        if (_tls.RemoteCertificate is { } certificate)
            PeerCertificate = X509CertificateLoader.LoadCertificate(certificate.GetRawCertData());
    }

    // SslStream wraps an exception of the validation callback if the TLS library made the call.
    private static CertificateRejectedException? RejectionOf(Exception e) =>
        e as CertificateRejectedException ?? e.InnerException as CertificateRejectedException;

    private static string Reason(Exception e) =>
        RejectionOf(e) is { } rejected ? rejected.Message
        : e.InnerException is { } inner and not TransportException
            ? $"{e.Message.Replace(", see inner exception", "", StringComparison.Ordinal).TrimEnd('.')}: {inner.GetBaseException().Message}"
        : e.Message;

    private TransportException Broken(Exception e) =>
        e as TransportException
        ?? e.InnerException as TransportException
        ?? new TransportException($"Connection to {RemoteEndPoint} is broken: {Reason(e)}", e);
}
