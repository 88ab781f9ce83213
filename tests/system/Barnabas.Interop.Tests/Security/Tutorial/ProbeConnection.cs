using System.Buffers.Binary;
using System.Net.Security;
using System.Net.Sockets;
using System.Security.Authentication;
using Barnabas.Protocol;
using Barnabas.Protocol.Messages;
using Barnabas.Transport.Sasl.Scram;

namespace Barnabas.Interop.Tests.Security.Tutorial;

/// <summary>How a probe connects to a listener: with or without TLS, a client certificate and a SCRAM login.</summary>
internal sealed record ProbeIdentity(bool UsesTls = true, string? Certificate = null, string? User = null, string? Password = null);

/// <summary>One connection to a listener of the tutorial's cluster that sends single requests, without retries.</summary>
internal sealed class ProbeConnection(Stream stream) : IDisposable
{
    private const int MaxResponseBytes = 1 << 20;
    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(60);

    /// <summary>Connects and authenticates. Returns null if the listener is down, or rejects the handshake or the login.</summary>
    public static async Task<ProbeConnection?> OpenAsync(TutorialCluster cluster, int port, ProbeIdentity identity)
    {
        using var timeout = new CancellationTokenSource(Timeout);
        var client = new TcpClient { NoDelay = true };
        try
        {
            await client.ConnectAsync("localhost", port, timeout.Token);
            var connection = new ProbeConnection(identity.UsesTls ? await HandshakeAsync(cluster, client, identity, timeout.Token) : client.GetStream());
            if (identity.User is null || await connection.LogInAsync(identity.User, identity.Password ?? cluster.PasswordOf(identity.User)))
                return connection;
        }
        catch (Exception error) when (error is SocketException or IOException or AuthenticationException)
        {
            // This is one of the outcomes that the caller checks.
        }
        client.Dispose();
        return null;
    }

    /// <summary>Returns the response, or null if the node closed the connection.</summary>
    public async Task<IResponse?> SendAsync(IRequest request, short version)
    {
        using var timeout = new CancellationTokenSource(Timeout);
        var api = ApiCatalog.Get(request.ApiKey);
        var writer = new MessageWriter();
        var mark = writer.BeginFrame();
        new RequestHeader
        {
            RequestApiKey = (short)request.ApiKey,
            RequestApiVersion = version,
            ClientId = "probe",
        }.Write(writer, api.RequestHeaderVersion(version));
        request.Write(writer, version);
        writer.EndFrame(mark);
        byte[] frame;
        try
        {
            await stream.WriteAsync(writer.ToArray(), timeout.Token);
            var prefix = new byte[4];
            await stream.ReadExactlyAsync(prefix, timeout.Token);
            // On a connection without TLS, a TLS alert looks like a very long frame.
            if (BinaryPrimitives.ReadInt32BigEndian(prefix) is not (> 0 and <= MaxResponseBytes and var length))
                return null;
            frame = new byte[length];
            await stream.ReadExactlyAsync(frame, timeout.Token);
        }
        catch (Exception error) when (error is IOException or AuthenticationException)
        {
            return null;
        }
        var reader = new MessageReader(frame);
        new ResponseHeader().Read(ref reader, api.ResponseHeaderVersion(version));
        var response = api.NewResponse();
        response.Read(ref reader, version);
        return response;
    }

    public void Dispose() => stream.Dispose();

    private static async Task<Stream> HandshakeAsync(TutorialCluster cluster, TcpClient client, ProbeIdentity identity, CancellationToken cancellationToken)
    {
        var tls = new SslStream(client.GetStream());
        await tls.AuthenticateAsClientAsync(
            new SslClientAuthenticationOptions
            {
                TargetHost = "localhost",
                CertificateChainPolicy = cluster.TrustPolicy(),
                // A resumed session would carry the certificate of an earlier probe.
                AllowTlsResume = false,
                ClientCertificateContext = identity.Certificate is { } name
                    ? SslStreamCertificateContext.Create(cluster.CertificateOf(name), null, offline: true)
                    : null,
            },
            cancellationToken
        );
        return tls;
    }

    private async Task<bool> LogInAsync(string user, string password)
    {
        if (await SendAsync(new SaslHandshakeRequest { Mechanism = "SCRAM-SHA-512" }, 1) is not SaslHandshakeResponse { ErrorCode: ErrorCode.None })
            return false;
        using var scram = new ScramClient(ScramMechanism.Sha512, user, password);
        ReadOnlyMemory<byte> challenge = default;
        while (await scram.EvaluateAsync(challenge, CancellationToken.None) is { } token)
        {
            if (await SendAsync(new SaslAuthenticateRequest { AuthBytes = token }, 2) is not SaslAuthenticateResponse { ErrorCode: ErrorCode.None } response)
                return false;
            challenge = response.AuthBytes;
        }
        return scram.IsComplete;
    }
}
