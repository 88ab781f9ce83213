using Microsoft.Extensions.Logging;

namespace Barnabas.Server.Otlp;

/// <summary>Log messages for telemetry export.</summary>
internal static partial class OtlpLogMessages
{
    [LoggerMessage(
        Level = LogLevel.Information,
        Message = "Sending metrics to the OpenTelemetry collector at {Endpoint} every {IntervalMs} ms; the trace sampling ratio is {TracesRatio}"
    )]
    public static partial void Begun(ILogger logger, string endpoint, double intervalMs, double tracesRatio);

    [LoggerMessage(
        EventId = 11,
        Level = LogLevel.Warning,
        Message = "Failed to send metrics to the OpenTelemetry collector at {Endpoint}. Retrying every {IntervalMs} ms"
    )]
    public static partial void Failed(ILogger logger, string endpoint, double intervalMs);

    [LoggerMessage(Level = LogLevel.Information, Message = "Resumed sending metrics to the OpenTelemetry collector at {Endpoint}")]
    public static partial void Recovered(ILogger logger, string endpoint);
}
