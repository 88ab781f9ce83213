using Microsoft.Extensions.Logging;

namespace Barnabas.Transport.Sasl;

/// <summary>Log messages for SASL.</summary>
internal static partial class SaslLogMessages
{
    [LoggerMessage(
        1203,
        LogLevel.Warning,
        "Failed to refresh the token from {Address}: {Reason}. The current token is valid for {SecondsLeft} s. Retrying in {RetryMs} ms."
    )]
    public static partial void TokenNotRenewed(ILogger logger, string address, string reason, long secondsLeft, long retryMs);

    [LoggerMessage(1204, LogLevel.Warning, "Failed to get an OAuth token from {Address}: {Reason}.")]
    public static partial void TokenNotFetched(ILogger logger, string address, string reason);
}
