using System.Diagnostics.CodeAnalysis;
using Barnabas.Client;
using Barnabas.Client.Admin;
using Barnabas.Client.Consumer;
using Barnabas.Client.Producer;
using Barnabas.Client.Serialization;
using Barnabas.Hosting.Handlers;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.DependencyInjection.Extensions;
using Microsoft.Extensions.Hosting;

namespace Barnabas.Hosting;

/// <summary>Adds the clients and handlers of one cluster to an application's services.</summary>
public sealed class BarnabasBuilder
{
    private const DynamicallyAccessedMemberTypes Constructors = DynamicallyAccessedMemberTypes.PublicConstructors;

    private readonly ClusterSettings _cluster;

    internal BarnabasBuilder(IServiceCollection services, ClusterSettings cluster) => (Services, _cluster) = (services, cluster);

    /// <summary>The application's services.</summary>
    public IServiceCollection Services { get; }

    /// <summary>
    /// Changes the options of all clients of this cluster, including dead letter producers and the health check. Use it for settings that only code can
    /// supply, such as a token callback. It runs before the <c>configure</c> function of an individual client.
    /// </summary>
    /// <param name="configure">Returns a copy of its argument, created with <c>with</c>.</param>
    public BarnabasBuilder ConfigureClients(Func<ClientOptions, ClientOptions> configure)
    {
        ArgumentNullException.ThrowIfNull(configure);
        _cluster.Changes.Add(configure);
        return this;
    }

    /// <summary>Adds a singleton <see cref="IProducer{TKey, TValue}"/>. It is flushed and closed when the host is disposed.</summary>
    /// <param name="configure">Changes the configured options.</param>
    /// <param name="keySerializer">Null for the default of the key type.</param>
    /// <param name="valueSerializer">Null for the default of the value type, which is JSON if Kafka has no serializer for it.</param>
    public BarnabasBuilder AddProducer<TKey, TValue>(
        Func<ProducerOptions, ProducerOptions>? configure = null,
        ISerializer<TKey>? keySerializer = null,
        ISerializer<TValue>? valueSerializer = null
    ) =>
        AddClient<IProducer<TKey, TValue>>(environment => new Producer<TKey, TValue>(
            Apply(configure, _cluster.Producer()),
            keySerializer,
            valueSerializer,
            environment
        ));

    /// <summary>Adds a singleton <see cref="IAdminClient"/>.</summary>
    /// <param name="configure">Changes the configured options.</param>
    public BarnabasBuilder AddAdminClient(Func<AdminClientOptions, AdminClientOptions>? configure = null) =>
        AddClient<IAdminClient>(environment => new AdminClient(Apply(configure, _cluster.Admin()), environment));

    /// <summary>Consumes a topic in the configured group, and passes each record to a function.</summary>
    /// <param name="topic">The topic.</param>
    /// <param name="handle">Like <see cref="IRecordHandler{TKey, TValue}.HandleAsync"/>, with the services of a scope for this call.</param>
    /// <param name="options">Concurrency, buffering and error handling; null for the defaults.</param>
    /// <param name="configure">Changes the configured consumer options.</param>
    /// <param name="keyDeserializer">Null for the default of the key type.</param>
    /// <param name="valueDeserializer">Null for the default of the value type, which is JSON if Kafka has no deserializer for it.</param>
    public BarnabasBuilder AddHandler<TKey, TValue>(
        string topic,
        Func<ConsumeResult<TKey, TValue>, IServiceProvider, CancellationToken, Task> handle,
        HandlerOptions? options = null,
        Func<ConsumerOptions, ConsumerOptions>? configure = null,
        IDeserializer<TKey>? keyDeserializer = null,
        IDeserializer<TValue>? valueDeserializer = null
    ) => AddHandler([topic], handle, options, configure, keyDeserializer, valueDeserializer);

    /// <summary>Consumes topics in the configured group, and passes each record to a function.</summary>
    /// <param name="topics">The topics.</param>
    /// <param name="handle">Like <see cref="IRecordHandler{TKey, TValue}.HandleAsync"/>, with the services of a scope for this call.</param>
    /// <param name="options">Concurrency, buffering and error handling; null for the defaults.</param>
    /// <param name="configure">Changes the configured consumer options.</param>
    /// <param name="keyDeserializer">Null for the default of the key type.</param>
    /// <param name="valueDeserializer">Null for the default of the value type, which is JSON if Kafka has no deserializer for it.</param>
    public BarnabasBuilder AddHandler<TKey, TValue>(
        IReadOnlyCollection<string> topics,
        Func<ConsumeResult<TKey, TValue>, IServiceProvider, CancellationToken, Task> handle,
        HandlerOptions? options = null,
        Func<ConsumerOptions, ConsumerOptions>? configure = null,
        IDeserializer<TKey>? keyDeserializer = null,
        IDeserializer<TValue>? valueDeserializer = null
    )
    {
        ArgumentNullException.ThrowIfNull(handle);
        options = (options ?? new()).Validate(isBatched: false);
        var (keys, values) = (keyDeserializer ?? Deserializers.For<TKey>(), valueDeserializer ?? Deserializers.For<TValue>());
        return Add(HandlerDefinition.ForRecords(ValidateTopics(topics), handle, options, keys, values), configure);
    }

    /// <summary>Consumes a topic in the configured group, and passes each record to a new <typeparamref name="THandler"/>.</summary>
    /// <param name="topic">The topic.</param>
    /// <param name="options">Concurrency, buffering and error handling; null for the defaults.</param>
    /// <param name="configure">Changes the configured consumer options.</param>
    /// <param name="keyDeserializer">Null for the default of the key type.</param>
    /// <param name="valueDeserializer">Null for the default of the value type, which is JSON if Kafka has no deserializer for it.</param>
    public BarnabasBuilder AddHandler<[DynamicallyAccessedMembers(Constructors)] THandler, TKey, TValue>(
        string topic,
        HandlerOptions? options = null,
        Func<ConsumerOptions, ConsumerOptions>? configure = null,
        IDeserializer<TKey>? keyDeserializer = null,
        IDeserializer<TValue>? valueDeserializer = null
    )
        where THandler : class, IRecordHandler<TKey, TValue> =>
        AddHandler<THandler, TKey, TValue>([topic], options, configure, keyDeserializer, valueDeserializer);

    /// <summary>Consumes topics in the configured group, and passes each record to a new <typeparamref name="THandler"/>.</summary>
    /// <param name="topics">The topics.</param>
    /// <param name="options">Concurrency, buffering and error handling; null for the defaults.</param>
    /// <param name="configure">Changes the configured consumer options.</param>
    /// <param name="keyDeserializer">Null for the default of the key type.</param>
    /// <param name="valueDeserializer">Null for the default of the value type, which is JSON if Kafka has no deserializer for it.</param>
    public BarnabasBuilder AddHandler<[DynamicallyAccessedMembers(Constructors)] THandler, TKey, TValue>(
        IReadOnlyCollection<string> topics,
        HandlerOptions? options = null,
        Func<ConsumerOptions, ConsumerOptions>? configure = null,
        IDeserializer<TKey>? keyDeserializer = null,
        IDeserializer<TValue>? valueDeserializer = null
    )
        where THandler : class, IRecordHandler<TKey, TValue>
    {
        Services.TryAddScoped<THandler>();
        return AddHandler<TKey, TValue>(topics, HandleAsync, options, configure, keyDeserializer, valueDeserializer);

        static Task HandleAsync(ConsumeResult<TKey, TValue> record, IServiceProvider services, CancellationToken cancellationToken) =>
            services.GetRequiredService<THandler>().HandleAsync(record, cancellationToken);
    }

    /// <summary>Consumes a topic in the configured group, and passes each batch to a function.</summary>
    /// <param name="topic">The topic.</param>
    /// <param name="handle">Like <see cref="IBatchHandler{TKey, TValue}.HandleAsync"/>, with the services of a scope for this call.</param>
    /// <param name="options">Concurrency, buffering and error handling; null for the defaults.</param>
    /// <param name="configure">Changes the configured consumer options.</param>
    /// <param name="keyDeserializer">Null for the default of the key type.</param>
    /// <param name="valueDeserializer">Null for the default of the value type, which is JSON if Kafka has no deserializer for it.</param>
    public BarnabasBuilder AddBatchHandler<TKey, TValue>(
        string topic,
        Func<IReadOnlyList<ConsumeResult<TKey, TValue>>, IServiceProvider, CancellationToken, Task> handle,
        HandlerOptions? options = null,
        Func<ConsumerOptions, ConsumerOptions>? configure = null,
        IDeserializer<TKey>? keyDeserializer = null,
        IDeserializer<TValue>? valueDeserializer = null
    ) => AddBatchHandler([topic], handle, options, configure, keyDeserializer, valueDeserializer);

    /// <summary>Consumes topics in the configured group, and passes each batch to a function.</summary>
    /// <param name="topics">The topics.</param>
    /// <param name="handle">Like <see cref="IBatchHandler{TKey, TValue}.HandleAsync"/>, with the services of a scope for this call.</param>
    /// <param name="options">Concurrency, buffering and error handling; null for the defaults.</param>
    /// <param name="configure">Changes the configured consumer options.</param>
    /// <param name="keyDeserializer">Null for the default of the key type.</param>
    /// <param name="valueDeserializer">Null for the default of the value type, which is JSON if Kafka has no deserializer for it.</param>
    public BarnabasBuilder AddBatchHandler<TKey, TValue>(
        IReadOnlyCollection<string> topics,
        Func<IReadOnlyList<ConsumeResult<TKey, TValue>>, IServiceProvider, CancellationToken, Task> handle,
        HandlerOptions? options = null,
        Func<ConsumerOptions, ConsumerOptions>? configure = null,
        IDeserializer<TKey>? keyDeserializer = null,
        IDeserializer<TValue>? valueDeserializer = null
    )
    {
        ArgumentNullException.ThrowIfNull(handle);
        options = (options ?? new()).Validate(isBatched: true);
        var (keys, values) = (keyDeserializer ?? Deserializers.For<TKey>(), valueDeserializer ?? Deserializers.For<TValue>());
        return Add(HandlerDefinition.ForBatches(ValidateTopics(topics), handle, options, keys, values), configure);
    }

    /// <summary>Consumes a topic in the configured group, and passes each batch to a new <typeparamref name="THandler"/>.</summary>
    /// <param name="topic">The topic.</param>
    /// <param name="options">Concurrency, buffering and error handling; null for the defaults.</param>
    /// <param name="configure">Changes the configured consumer options.</param>
    /// <param name="keyDeserializer">Null for the default of the key type.</param>
    /// <param name="valueDeserializer">Null for the default of the value type, which is JSON if Kafka has no deserializer for it.</param>
    public BarnabasBuilder AddBatchHandler<[DynamicallyAccessedMembers(Constructors)] THandler, TKey, TValue>(
        string topic,
        HandlerOptions? options = null,
        Func<ConsumerOptions, ConsumerOptions>? configure = null,
        IDeserializer<TKey>? keyDeserializer = null,
        IDeserializer<TValue>? valueDeserializer = null
    )
        where THandler : class, IBatchHandler<TKey, TValue> =>
        AddBatchHandler<THandler, TKey, TValue>([topic], options, configure, keyDeserializer, valueDeserializer);

    /// <summary>Consumes topics in the configured group, and passes each batch to a new <typeparamref name="THandler"/>.</summary>
    /// <param name="topics">The topics.</param>
    /// <param name="options">Concurrency, buffering and error handling; null for the defaults.</param>
    /// <param name="configure">Changes the configured consumer options.</param>
    /// <param name="keyDeserializer">Null for the default of the key type.</param>
    /// <param name="valueDeserializer">Null for the default of the value type, which is JSON if Kafka has no deserializer for it.</param>
    public BarnabasBuilder AddBatchHandler<[DynamicallyAccessedMembers(Constructors)] THandler, TKey, TValue>(
        IReadOnlyCollection<string> topics,
        HandlerOptions? options = null,
        Func<ConsumerOptions, ConsumerOptions>? configure = null,
        IDeserializer<TKey>? keyDeserializer = null,
        IDeserializer<TValue>? valueDeserializer = null
    )
        where THandler : class, IBatchHandler<TKey, TValue>
    {
        Services.TryAddScoped<THandler>();
        return AddBatchHandler<TKey, TValue>(topics, HandleAsync, options, configure, keyDeserializer, valueDeserializer);

        static Task HandleAsync(IReadOnlyList<ConsumeResult<TKey, TValue>> batch, IServiceProvider services, CancellationToken cancellationToken) =>
            services.GetRequiredService<THandler>().HandleAsync(batch, cancellationToken);
    }

    private BarnabasBuilder AddClient<TClient>(Func<ClientEnvironment, TClient> create)
        where TClient : class
    {
        if (_cluster.Name is null)
            Services.AddSingleton(services => create(ClusterSettings.EnvironmentOf(services)));
        else
            Services.AddKeyedSingleton(_cluster.Name, (services, _) => create(ClusterSettings.EnvironmentOf(services)));
        _cluster.ClientTypes.Add(typeof(TClient));
        return this;
    }

    private BarnabasBuilder Add(HandlerDefinition handler, Func<ConsumerOptions, ConsumerOptions>? configure)
    {
        if (handler.Options.DeadLetterTopic is { } topic && handler.Topics.Contains(topic))
            throw new ArgumentException($"DeadLetterTopic '{topic}' is one of the handler's topics, so a failing record would be redelivered indefinitely.");
        Services.AddSingleton<IHostedService>(services => new HandlerService(handler, _cluster, Apply(configure, _cluster.Consumer()), services));
        return this;
    }

    private static T Apply<T>(Func<T, T>? configure, T options)
        where T : ClientOptions => configure?.Invoke(options) ?? options;

    private static List<string> ValidateTopics(IReadOnlyCollection<string> topics)
    {
        ArgumentNullException.ThrowIfNull(topics);
        if (topics.Count == 0)
            throw new ArgumentException("A handler needs at least one topic.", nameof(topics));
        foreach (var topic in topics)
        {
            ArgumentException.ThrowIfNullOrWhiteSpace(topic);
            if (topic.Contains(',', StringComparison.Ordinal))
                throw new ArgumentException($"'{topic}' is not a topic name. Pass several topics as a list.", nameof(topics));
        }

        return [.. topics.Distinct().Order(StringComparer.Ordinal)];
    }
}
