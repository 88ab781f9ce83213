using Microsoft.Extensions.Logging;

namespace Barnabas.Connect.Rest;

internal static partial class RestLogMessages
{
    [LoggerMessage(EventId = 2, Level = LogLevel.Error, Message = "{Method} {Path} failed with an internal error. Returning HTTP 500.")]
    public static partial void Failed(ILogger logger, string method, string path, Exception error);
}
