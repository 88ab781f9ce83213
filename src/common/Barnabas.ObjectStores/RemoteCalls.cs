namespace Barnabas.ObjectStores;

/// <summary>Turns the failures of calls to a remote store into <see cref="IOException"/>s that name the operation.</summary>
internal sealed class RemoteCalls(string store, Func<Exception, bool> isStoreFailure, Func<Exception, string?>? describe = null)
{
    public async Task<T> RunAsync<T>(string action, string path, Func<CancellationToken, Task<T>> call, CancellationToken cancellationToken)
    {
        try
        {
            return await call(cancellationToken);
        }
        catch (Exception error) when (IsNetworkFailure(error) || isStoreFailure(error))
        {
            cancellationToken.ThrowIfCancellationRequested();
            var reason = error switch
            {
                OperationCanceledException => "the request timed out",
                HttpRequestException { HttpRequestError: HttpRequestError.NameResolutionError } => "the host's name does not resolve to an address",
                _ => describe?.Invoke(error) ?? Describe(error),
            };
            throw new IOException($"Failed to {action} {store}/{path}: {reason}", error);
        }
    }

    private static bool IsNetworkFailure(Exception error) =>
        error is IOException or HttpRequestException or OperationCanceledException or TimeoutException or StalledException;

    // The outer message of a TLS or socket failure only refers to the inner exception.
    private static string Describe(Exception error)
    {
        var cause = error.GetBaseException().Message;
        return error.Message.Contains(cause, StringComparison.Ordinal)
            ? error.Message
            : $"{error.Message.Replace(", see inner exception", "", StringComparison.Ordinal).TrimEnd('.')}: {cause}";
    }
}
