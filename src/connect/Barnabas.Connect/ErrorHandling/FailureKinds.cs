using System.Net;
using System.Net.Sockets;
using System.Text.RegularExpressions;
using Barnabas.Connect.Errors;

namespace Barnabas.Connect.ErrorHandling;

/// <summary>Classifies the exceptions of converters, transforms and predicates.</summary>
internal static class FailureKinds
{
    /// <summary>Whether another system, not the record, is at fault. A network error counts even if the plugin has wrapped it.</summary>
    public static bool IsOutage(Exception error) =>
        error switch
        {
            DependencyException dependency => dependency.IsTransient,
            RegexMatchTimeoutException => false,
            RetriableException or SocketException or TimeoutException or HttpIOException => true,
            HttpRequestException { StatusCode: var status } => status
                is null
                    or >= HttpStatusCode.InternalServerError
                    or HttpStatusCode.Unauthorized
                    or HttpStatusCode.Forbidden
                    or HttpStatusCode.RequestTimeout
                    or HttpStatusCode.TooManyRequests,
            _ => error.InnerException is { } cause && IsOutage(cause),
        };
}
