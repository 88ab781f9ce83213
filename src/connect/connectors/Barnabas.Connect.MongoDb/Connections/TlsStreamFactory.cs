using System.Net;
using System.Net.Security;
using System.Runtime.CompilerServices;
using Barnabas.Transport.Tls;
using MongoDB.Driver.Core.Configuration;
using MongoDB.Driver.Core.Connections;
using TlsContext = Barnabas.Transport.Tls.TlsContext;

namespace Barnabas.Connect.MongoDb.Connections;

/// <summary>Replaces the driver's TLS, so that stores and certificates are handled as on every other connection of the product. Thread-safe.</summary>
internal sealed class TlsStreamFactory(IStreamFactory inner, TlsContext tls, TimeSpan handshakeTimeout, TimeProvider time) : IStreamFactory
{
    // The public TLS settings can neither send intermediate certificates nor prevent downloads during a handshake. This accessor needs no reflection.
    [UnsafeAccessor(UnsafeAccessorKind.Method, Name = "RegisterStreamFactory")]
    public static extern ClusterBuilder Register(ClusterBuilder cluster, Func<IStreamFactory, IStreamFactory> wrapper);

    // The driver's monitors connect synchronously, on dedicated threads.
    public Stream CreateStream(EndPoint endPoint, CancellationToken cancellationToken) =>
        CreateStreamAsync(endPoint, cancellationToken).GetAwaiter().GetResult();

    public async Task<Stream> CreateStreamAsync(EndPoint endPoint, CancellationToken cancellationToken)
    {
        var stream = new SslStream(await inner.CreateStreamAsync(endPoint, cancellationToken));
        try
        {
            var host = endPoint is DnsEndPoint name ? name.Host : ((IPEndPoint)endPoint).Address.ToString();
            var timeout = handshakeTimeout > TimeSpan.Zero ? handshakeTimeout : Timeout.InfiniteTimeSpan;
            await stream.AuthenticateAsClientAsync(tls.ClientOptions(host), cancellationToken).WaitAsync(timeout, time, cancellationToken);
            await CertificateValidator.CheckRevocationAsync(stream, cancellationToken);
            return stream;
        }
        catch
        {
            await stream.DisposeAsync();
            throw;
        }
    }
}
