namespace Barnabas.Cli.Framework.Connections;

/// <summary>The remedy for a Kafka Connect worker that a command cannot use.</summary>
internal static class WorkerAdvice
{
    /// <param name="error">The failure of the request, or null if the response was wrong.</param>
    public static string For(Exception? error) =>
        (error as HttpRequestException)?.HttpRequestError switch
        {
            HttpRequestError.SecureConnectionError => "The worker must use HTTPS, with a certificate for that host name. To trust a private certificate "
                + "authority, set connect.ssl.truststore.type=PEM and connect.ssl.truststore.location beside connect.url in the connection file, or set "
                + "SSL_CERT_FILE.",
            HttpRequestError.ConnectionError => "Start the worker, or specify another with --connect URL.",
            _ => "Specify the worker with --connect URL. If it requires a login, use --connect https://USER:PASSWORD@HOST:PORT.",
        };
}
