using System.Diagnostics;
using Barnabas.Hosting.Dispatching;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;

namespace Barnabas.Hosting.Handlers;

/// <summary>The failure of a handler or of a deserializer.</summary>
internal sealed record CallError(Exception Error, FailureKind Kind, bool IsDeserialization);

/// <summary>Calls a handler within a service scope and a trace span. Thread-safe.</summary>
internal sealed class HandlerInvoker(HandlerDefinition handler, string groupId, IServiceProvider services)
{
    private readonly IServiceScopeFactory _scopes = services.GetRequiredService<IServiceScopeFactory>();
    private readonly CancellationToken _applicationStopping = services.GetService<IHostApplicationLifetime>()?.ApplicationStopping ?? default;

    /// <returns>Null if the handler succeeded.</returns>
    public async ValueTask<CallError?> InvokeAsync(Call call, CancellationToken cancellationToken)
    {
        using var activity = call.First.Record.StartActivity(groupId);
        if (handler.IsBatched)
            activity?.SetTag("messaging.batch.message_count", call.Records.Count);
        Invocation? invocation = null;
        try
        {
            invocation = handler.Deserialize(call);
            await using var scope = _scopes.CreateAsyncScope();
            await invocation(scope.ServiceProvider, cancellationToken);
            return null;
        }
        catch (Exception error) when (error is not OutOfMemoryException)
        {
            // Libraries report cancellation with many exception types, and the handler's dependencies may stop before its token is cancelled.
            if (cancellationToken.IsCancellationRequested || _applicationStopping.IsCancellationRequested || IsContainerDisposed())
                return new CallError(error, FailureKind.Interrupted, invocation is null);
            activity?.SetStatus(ActivityStatusCode.Error, error.Message).SetTag("error.type", error.GetType().FullName);
            return new CallError(error, handler.Classify(error, invocation is null), invocation is null);
        }
    }

    // A host can be disposed without being stopped.
    private bool IsContainerDisposed()
    {
        try
        {
            _scopes.CreateScope().Dispose();
            return false;
        }
        catch (ObjectDisposedException)
        {
            return true;
        }
    }
}
