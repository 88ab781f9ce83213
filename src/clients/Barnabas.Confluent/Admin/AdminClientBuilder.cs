namespace Confluent.Kafka;

/// <summary>Builds an admin client.</summary>
public class AdminClientBuilder
{
    /// <summary>Creates a builder from a configuration, such as an <see cref="AdminClientConfig"/>.</summary>
    public AdminClientBuilder(IEnumerable<KeyValuePair<string, string>> config) => Config = config;

    /// <summary>See <see cref="SetOAuthBearerTokenRefreshHandler"/>.</summary>
    public Action<IProducer<Null, Null>, string> OAuthBearerTokenRefreshHandler { get; protected set; }

    /// <summary>The configuration.</summary>
    protected IEnumerable<KeyValuePair<string, string>> Config { get; set; }

    /// <summary>See <see cref="SetErrorHandler"/>.</summary>
    protected Action<IAdminClient, Error> ErrorHandler { get; set; }

    /// <summary>See <see cref="SetLogHandler"/>.</summary>
    protected Action<IAdminClient, LogMessage> LogHandler { get; set; }

    /// <summary>See <see cref="SetStatisticsHandler"/>.</summary>
    protected Action<IAdminClient, string> StatisticsHandler { get; set; }

    /// <summary>Sets the error handler. Most errors are informational, and the client recovers automatically.</summary>
    public AdminClientBuilder SetErrorHandler(Action<IAdminClient, Error> errorHandler)
    {
        SetOnceGuard.Check(ErrorHandler, "Error handler");
        ErrorHandler = errorHandler;
        return this;
    }

    /// <summary>Sets the log handler, which replaces logging to standard error. It can be called on any thread.</summary>
    public AdminClientBuilder SetLogHandler(Action<IAdminClient, LogMessage> logHandler)
    {
        SetOnceGuard.Check(LogHandler, "Log handler");
        LogHandler = logHandler;
        return this;
    }

    /// <summary>Sets the handler that receives JSON statistics every <c>statistics.interval.ms</c>.</summary>
    public AdminClientBuilder SetStatisticsHandler(Action<IAdminClient, string> statisticsHandler)
    {
        SetOnceGuard.Check(StatisticsHandler, "Statistics handler");
        StatisticsHandler = statisticsHandler;
        return this;
    }

    /// <summary>
    /// Sets the handler that is called when a token is needed. It supplies the token with <see cref="ClientExtensions.OAuthBearerSetToken"/>.
    /// </summary>
    public AdminClientBuilder SetOAuthBearerTokenRefreshHandler(Action<IProducer<Null, Null>, string> oAuthBearerTokenRefreshHandler)
    {
        SetOnceGuard.Check(OAuthBearerTokenRefreshHandler, "Token refresh handler");
        OAuthBearerTokenRefreshHandler = oAuthBearerTokenRefreshHandler;
        return this;
    }

    /// <summary>Builds the client. It connects on the first call.</summary>
    /// <exception cref="InvalidOperationException">A property is unknown, or properties conflict.</exception>
    /// <exception cref="ArgumentException">A property's value is not valid.</exception>
    public virtual IAdminClient Build()
    {
        var settings = new ClientSettings("producer", Config);
        // The handlers capture these variables, which are assigned before any handler runs.
        AdminClient client = null;
        Producer<Null, Null> producer = null;
        var events = new ClientEvents(settings, Bound(LogHandler), Bound(ErrorHandler), text => OAuthBearerTokenRefreshHandler?.Invoke(producer, text));
        var shared = new SharedProducer(settings, events, new Dictionary<string, PartitionerDelegate>(), null);
        producer = new Producer<Null, Null>(shared, true, new(Serializers.Null, null), new(Serializers.Null, null));
        client = new AdminClient(producer.Handle, producer);
        events.Start(Bound(StatisticsHandler), shared.Statistics);
        return client;

        Action<T> Bound<T>(Action<IAdminClient, T> handler) => handler is null ? null : what => handler(client, what);
    }
}

/// <summary>Builds an admin client that shares the configuration and credentials of an existing client.</summary>
public class DependentAdminClientBuilder
{
    /// <summary>Creates a builder from another client's <see cref="IClient.Handle"/>. Disposing the admin client does not affect that client.</summary>
    public DependentAdminClientBuilder(Handle handle) => Handle = handle;

    /// <summary>The other client's handle.</summary>
    public Handle Handle { get; set; }

    /// <summary>Builds the client.</summary>
    /// <exception cref="ArgumentException">The handle does not belong to a client.</exception>
    public virtual IAdminClient Build() =>
        new AdminClient(Handle is { IsInvalid: false } ? Handle : throw new ArgumentException("The handle does not belong to a client."), null);
}
