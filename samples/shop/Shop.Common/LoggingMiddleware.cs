using System.Diagnostics;
using Barnabas.Hosting;
using Microsoft.Extensions.Logging;

namespace Shop;

/// <summary>Logs the duration of every successful handler call. Barnabas logs the failures.</summary>
public sealed class LoggingMiddleware(ILogger<LoggingMiddleware> logger) : IHandlerMiddleware
{
    public async Task InvokeAsync(HandlerContext context, Func<Task> next)
    {
        var (record, start) = (context.Records[0], Stopwatch.GetTimestamp());
        await next();
        var elapsed = Stopwatch.GetElapsedTime(start).TotalMilliseconds;
        logger.LogInformation("Handled {Topic} offset {Offset} in {Elapsed:F0} ms.", record.Topic, record.Offset, elapsed);
    }
}
