namespace Barnabas.ObjectStores;

/// <summary>Gives the calls to a remote store a deadline, and turns their failures into <see cref="IOException"/>s that name the operation.</summary>
internal sealed class RemoteCalls(string store, TimeProvider time, Func<Exception, bool> isStoreFailure, Func<Exception, string?>? describe = null)
{
    private const int MinBytesPerSecond = 256 << 10;

    /// <summary>The deadline of a call, in addition to the time that its bytes take at the lowest acceptable rate.</summary>
    public TimeSpan BaseTimeout { get; init; } = TimeSpan.FromSeconds(60);

    public async Task<T> RunAsync<T>(string action, string path, long bytes, Func<CancellationToken, Task<T>> call, CancellationToken cancellationToken)
    {
        var timeout = BaseTimeout + TimeSpan.FromSeconds(bytes / MinBytesPerSecond);
        using var deadline = new CancellationTokenSource(timeout, time);
        using var linked = CancellationTokenSource.CreateLinkedTokenSource(deadline.Token, cancellationToken);
        try
        {
            return await call(linked.Token);
        }
        catch (Exception error) when (error is IOException or HttpRequestException or OperationCanceledException or TimeoutException || isStoreFailure(error))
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

    // The outer message of a TLS or socket failure only refers to the inner exception.
    private static string Describe(Exception error)
    {
        var cause = error.GetBaseException().Message;
        return error.Message.Contains(cause, StringComparison.Ordinal)
            ? error.Message
            : $"{error.Message.Replace(", see inner exception", "", StringComparison.Ordinal).TrimEnd('.')}: {cause}";
    }
}
