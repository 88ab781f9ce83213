using Barnabas.Protocol.Records;

namespace Barnabas.Hosting;

/// <summary>
/// Runs around each send of a cluster's producers and outbox, for example to add headers or to validate. A singleton; it must be thread-safe.
/// </summary>
public interface IProducerMiddleware
{
    /// <summary>
    /// Handles a send. It must call <paramref name="next"/> or throw. If it waits before that call, sends that are not awaited can change order.
    /// </summary>
    /// <param name="context">The record.</param>
    /// <param name="next">Runs the remaining middleware and sends the record. Completes when the caller's send would without middleware.</param>
    Task InvokeAsync(ProducerContext context, Func<Task> next);
}

/// <summary>A record before its serialization, as middleware sees it. Not thread-safe.</summary>
/// <param name="topic">The topic.</param>
/// <param name="key">The key.</param>
/// <param name="value">The value.</param>
/// <param name="services">The services.</param>
public sealed class ProducerContext(string topic, object? key, object? value, IServiceProvider services)
{
    /// <summary>The target topic.</summary>
    public string Topic { get; set; } = topic;

    /// <summary>The key.</summary>
    public object? Key { get; } = key;

    /// <summary>The value.</summary>
    public object? Value { get; } = value;

    /// <summary>The headers to send. Changes do not affect the caller's list.</summary>
    public IList<RecordHeader> Headers { get; } = [];

    /// <summary>The host's services, or the caller's scope if the record goes to an outbox.</summary>
    public IServiceProvider Services { get; } = services;

    /// <summary>The caller's token.</summary>
    public CancellationToken CancellationToken { get; init; }
}
