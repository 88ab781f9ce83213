using System.Text;
using Barnabas.Client.Producer;
using Barnabas.Protocol.Records;

namespace Barnabas.Hosting.Producing;

/// <summary>A cluster's producer middleware and message types. Changed only while services are registered, and thread-safe afterwards.</summary>
internal sealed class ProducerPipeline
{
    private readonly Dictionary<Type, RecordHeader> _typeHeaders = [];

    /// <summary>The middleware, outermost first.</summary>
    public List<Func<ProducerContext, Func<Task>, Task>> Middleware { get; } = [];

    public bool IsEmpty => Middleware.Count == 0 && _typeHeaders.Count == 0;

    public void AddMessageType(Type type, string name, string header)
    {
        if (_typeHeaders.Keys.FirstOrDefault(other => other != type && NameOf(other) == name) is { } taken)
            throw new ArgumentException($"{taken} and {type} both have the message type '{name}'. Pass another name for one of them.");
        _typeHeaders[type] = new(header, Encoding.UTF8.GetBytes(name));
    }

    /// <summary>The name of a registered message type; null if it is not registered.</summary>
    public string? NameOf(Type type) => _typeHeaders.TryGetValue(type, out var header) ? Encoding.UTF8.GetString(header.Value!.Value.Span) : null;

    /// <summary>Adds the message type, and passes the record through the middleware to <paramref name="send"/>.</summary>
    /// <exception cref="InvalidOperationException">The middleware returned although the record was not sent.</exception>
    public Task SendAsync<TKey, TValue>(
        ProducerRecord<TKey, TValue> record,
        IServiceProvider services,
        Func<ProducerRecord<TKey, TValue>, Task> send,
        CancellationToken cancellationToken
    ) => Middleware.Count == 0 ? send(WithMessageType(record)) : InvokeAsync(WithMessageType(record), services, send, cancellationToken);

    private ProducerRecord<TKey, TValue> WithMessageType<TKey, TValue>(ProducerRecord<TKey, TValue> record)
    {
        for (var type = record.Value?.GetType() ?? typeof(TValue); type is not null; type = type.BaseType)
        {
            // Headers that were copied from a consumed record have that record's type.
            if (_typeHeaders.TryGetValue(type, out var header))
                return record with { Headers = [.. record.Headers?.Where(other => other.Key != header.Key) ?? [], header] };
        }

        return record;
    }

    private async Task InvokeAsync<TKey, TValue>(
        ProducerRecord<TKey, TValue> record,
        IServiceProvider services,
        Func<ProducerRecord<TKey, TValue>, Task> send,
        CancellationToken cancellationToken
    )
    {
        var context = new ProducerContext(record.Topic, record.Key, record.Value, services) { CancellationToken = cancellationToken };
        foreach (var header in record.Headers ?? [])
            context.Headers.Add(header);
        Task? sending = null;
        await NextAsync(0);
        // The caller must not take a dropped or failed record for a sent one.
        await (sending ?? throw new InvalidOperationException($"A producer middleware did not call next, so the record was not sent to {context.Topic}."));

        Task NextAsync(int index) =>
            index < Middleware.Count
                ? Middleware[index](context, () => NextAsync(index + 1))
                : sending = send(record with { Topic = context.Topic, Headers = [.. context.Headers] });
    }
}
