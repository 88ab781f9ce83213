using System.Collections.Concurrent;
using System.Globalization;
using System.Net;
using System.Net.Security;
using System.Net.Sockets;
using System.Security.Authentication;
using System.Security.Cryptography.X509Certificates;
using System.Text;

namespace Barnabas.Cli.Tests.Support;

/// <summary>A request to a <see cref="ScriptedHttpServer"/>.</summary>
internal sealed record ScriptedRequest(string Method, string Target, IReadOnlyDictionary<string, string> Headers, string Body);

/// <summary>An HTTP server on loopback that sends the text that a test provides, even if it is incomplete. Requests must be small ASCII text.</summary>
internal sealed class ScriptedHttpServer : IAsyncDisposable
{
    private readonly TcpListener _listener = new(IPAddress.Loopback, 0);
    private readonly CancellationTokenSource _stopping = new();
    private readonly Func<ScriptedRequest, string> _respond;
    private readonly X509Certificate2? _certificate;
    private readonly Task _accepting;

    public ScriptedHttpServer(Func<ScriptedRequest, string> respond, X509Certificate2? certificate = null)
    {
        (_respond, _certificate) = (respond, certificate);
        _listener.Start();
        _accepting = AcceptAsync();
    }

    public string Url => $"{(_certificate is null ? "http" : "https")}://{_listener.LocalEndpoint}";

    public ConcurrentQueue<ScriptedRequest> Requests { get; } = new();

    public static string Response(int status, string body = "", params string[] headers) =>
        $"HTTP/1.1 {status} Status\r\nContent-Length: {body.Length}\r\n{string.Concat(headers.Select(header => header + "\r\n"))}\r\n{body}";

    public async ValueTask DisposeAsync()
    {
        await _stopping.CancelAsync();
        await _accepting;
        _listener.Dispose();
        _stopping.Dispose();
    }

    private async Task AcceptAsync()
    {
        List<Task> connections = [];
        try
        {
            while (true)
                connections.Add(ServeAsync(await _listener.AcceptTcpClientAsync(_stopping.Token)));
        }
        catch (OperationCanceledException)
        {
            await Task.WhenAll(connections);
        }
    }

    private async Task ServeAsync(TcpClient client)
    {
        using var connection = client;
        try
        {
            await using Stream stream = _certificate is null ? client.GetStream() : new SslStream(client.GetStream());
            if (stream is SslStream tls)
                await tls.AuthenticateAsServerAsync(new SslServerAuthenticationOptions { ServerCertificate = _certificate }, _stopping.Token);
            using var reader = new StreamReader(stream, Encoding.ASCII);
            while ((await reader.ReadLineAsync(_stopping.Token))?.Split(' ') is [var method, var target, _])
            {
                var headers = new Dictionary<string, string>(StringComparer.OrdinalIgnoreCase);
                while ((await reader.ReadLineAsync(_stopping.Token))?.Split(": ", 2) is [var name, var value])
                    headers[name] = value;
                if (headers.ContainsKey("Expect"))
                    await stream.WriteAsync("HTTP/1.1 100 Continue\r\n\r\n"u8.ToArray(), _stopping.Token);
                var body = new char[int.Parse(headers.GetValueOrDefault("Content-Length", "0"), CultureInfo.InvariantCulture)];
                if (body.Length > 0)
                    await reader.ReadBlockAsync(body, _stopping.Token);
                var request = new ScriptedRequest(method, target, headers, new(body));
                Requests.Enqueue(request);
                var response = _respond(request);
                if (method == "HEAD" && response.IndexOf("\r\n\r\n", StringComparison.Ordinal) is >= 0 and var end)
                    response = response[..(end + 4)];
                await stream.WriteAsync(Encoding.ASCII.GetBytes(response), _stopping.Token);
                if (response.Contains("\r\nConnection: close\r\n", StringComparison.Ordinal))
                    return;
            }
        }
        catch (Exception error) when (error is IOException or OperationCanceledException or AuthenticationException)
        {
            // The client has closed the connection, or the test has ended.
        }
    }
}
