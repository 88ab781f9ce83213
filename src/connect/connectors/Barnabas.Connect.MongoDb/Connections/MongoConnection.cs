using System.Text;
using Barnabas.Connect.Errors;
using Barnabas.Transport.Tls;
using Microsoft.Extensions.Logging;
using MongoDB.Bson;
using MongoDB.Driver;

namespace Barnabas.Connect.MongoDb.Connections;

/// <summary>One task's client and connection pool. Not thread-safe.</summary>
internal sealed class MongoConnection : IDisposable
{
    // The driver's 30 seconds would keep an outage out of the status for that long.
    private static readonly TimeSpan ServerSelectionTimeout = TimeSpan.FromSeconds(5);
    private static readonly TimeSpan CursorCloseTimeout = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan AuthenticationErrorLifetime = TimeSpan.FromSeconds(30);

    private readonly ConnectionConfig _config;
    private readonly TlsContext? _tls;
    private readonly TimeProvider _time;
    private readonly ILogger _logger;
    private MongoClient? _client;
    private IClientSessionHandle? _writeSession;
    private (Exception Error, long At)? _authenticationFailure;

    /// <exception cref="ConnectException">A keystore or truststore cannot be read.</exception>
    public MongoConnection(ConnectionConfig config, TimeProvider time, ILogger logger)
    {
        (_config, _time, _logger) = (config, time, logger);
        try
        {
            _tls = config.Url.UseTls ? new TlsContext(config.ReadTlsSettings(), time, logger) : null;
        }
        catch (Exception error) when (error is TlsException or IOException or UnauthorizedAccessException)
        {
            throw new ConnectException($"Failed to load connection.ssl.truststore or connection.ssl.keystore: {error.Message}", error);
        }
    }

    /// <summary>The client. It is created on first use, so that a failed DNS lookup for <c>mongodb+srv</c> is retried like any outage.</summary>
    public MongoClient Client => _client ??= new MongoClient(CreateSettings());

    public IMongoCollection<BsonDocument> GetCollection(MongoNamespace name) => Client.GetDatabase(name.Database).GetCollection<BsonDocument>(name.Collection);

    /// <summary>
    /// Sends a bulk write. All writes share one session, in which the server rejects a retryable write that is older than the latest one. A request that was
    /// abandoned and arrives late therefore cannot overwrite newer data.
    /// </summary>
    public async Task WriteAsync(
        IMongoCollection<BsonDocument> collection,
        IEnumerable<WriteModel<BsonDocument>> models,
        bool isOrdered,
        CancellationToken cancellationToken
    )
    {
        var options = new BulkWriteOptions { IsOrdered = isOrdered };
        if (Client.Settings.RetryWrites)
            _writeSession ??= await Client.StartSessionAsync(new() { CausalConsistency = false }, cancellationToken);
        await (
            _writeSession is null
                ? collection.BulkWriteAsync(models, options, cancellationToken)
                : collection.BulkWriteAsync(_writeSession, models, options, cancellationToken)
        );
    }

    public RetriableException Outage(string action, Exception error) => new($"Failed to {action} MongoDB at {_config.Address}: {Describe(error)}", error);

    /// <summary>Closes a cursor without waiting long for an unresponsive server.</summary>
    public async Task CloseAsync(IDisposable? cursor)
    {
        if (cursor is null)
            return;
        try
        {
            // The driver can close a cursor only with a blocking request.
            await Task
                .Factory.StartNew(cursor.Dispose, CancellationToken.None, TaskCreationOptions.LongRunning, TaskScheduler.Default)
                .WaitAsync(CursorCloseTimeout, _time);
        }
        catch (Exception error) when (MongoErrors.IsOutage(error))
        {
            MongoLogMessages.CursorCloseFailed(_logger, error.Message);
        }
    }

    public void Dispose()
    {
        if (_client is null)
            return;
        _writeSession?.Dispose();

        // Disposing of the client alone leaves its sockets and monitors running.
        ClusterRegistry.Instance.UnregisterAndDisposeCluster(_client.Cluster);
        _client.Dispose();
    }

    // The message of a server selection timeout is a dump of the driver's state, with stack traces.
    private string Describe(Exception error)
    {
        if (error is MongoAuthenticationException)
            _authenticationFailure = (error, _time.GetTimestamp());
        if (error is not TimeoutException || _client is null)
            return MongoErrors.Describe(error);
        var cause = _client.Cluster.Description.Servers.Select(server => server.HeartbeatException).FirstOrDefault(failure => failure is not null);

        // After a rejected password, the driver considers the server unknown until its next heartbeat.
        if (_authenticationFailure is { } rejected && _time.GetElapsedTime(rejected.At) < AuthenticationErrorLifetime)
            cause ??= rejected.Error;
        return cause is null ? "timed out waiting for a primary or another suitable server" : MongoErrors.Describe(cause);
    }

    private MongoClientSettings CreateSettings()
    {
        var settings = MongoClientSettings.FromUrl(_config.Url);
        settings.ServerApi = _config.ServerApi;
        settings.ReadEncoding = new UTF8Encoding(encoderShouldEmitUTF8Identifier: false, throwOnInvalidBytes: false);
        if (!_config.HasOption("serverSelectionTimeoutMS"))
            settings.ServerSelectionTimeout = ServerSelectionTimeout;

        // An offset must not be committed for a write that can still be lost. The server's default is w=1 if it is standalone or has an arbiter.
        if (settings.WriteConcern.W is null)
            settings.WriteConcern = settings.WriteConcern.With(w: WriteConcern.WMajority.W);
        else if (!settings.WriteConcern.IsAcknowledged)
            settings.WriteConcern = WriteConcern.W1;

        // The driver shares a pool between clients with equal settings. This delegate is unique to the instance, so Dispose affects no other task.
        settings.UseTls = false;
        settings.ClusterConfigurator = cluster =>
        {
            if (_tls is not null)
                TlsStreamFactory.Register(cluster, inner => new TlsStreamFactory(inner, _tls, settings.ConnectTimeout, _time));
        };
        return settings;
    }
}

/// <summary>A database and a collection.</summary>
internal readonly record struct MongoNamespace(string Database, string Collection)
{
    public static bool IsValidDatabase(string name) => name.Length > 0 && Encoding.UTF8.GetByteCount(name) < 64 && name.AsSpan().IndexOfAny("/\\. \"$\0") < 0;

    public static bool IsValidCollection(string name) =>
        name.Length is > 0 and < 255 && name[0] != '.' && name.AsSpan().IndexOfAny('$', '\0') < 0 && !name.StartsWith("system.", StringComparison.Ordinal);

    public static bool IsSystemDatabase(string name) => name is "admin" or "config" or "local";

    public override string ToString() => $"{Database}.{Collection}";
}
