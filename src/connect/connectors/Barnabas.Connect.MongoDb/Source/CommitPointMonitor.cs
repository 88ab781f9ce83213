using Barnabas.Connect.MongoDb.Connections;
using Barnabas.Connect.MongoDb.Documents;
using Microsoft.Extensions.Logging;
using MongoDB.Bson;
using MongoDB.Driver;

namespace Barnabas.Connect.MongoDb.Source;

/// <summary>Detects that a replica set accepts writes but does not commit them. The source's reads then stall without an error. Not thread-safe.</summary>
internal sealed class CommitPointMonitor(MongoConnection connection, TimeProvider time, ILogger logger)
{
    public static readonly TimeSpan Interval = TimeSpan.FromSeconds(5);

    private static readonly TimeSpan RequestTimeout = TimeSpan.FromSeconds(2);

    private long _checkedAt = time.GetTimestamp();
    private BsonValue? _laggingCommitPoint;
    private bool _isStalled;

    /// <summary>
    /// Returns a message for the task's status if the commit point is lagging and has not moved between two checks. Checks at most once per interval.
    /// </summary>
    public async Task<string?> CheckAsync(CancellationToken cancellationToken)
    {
        if (time.GetElapsedTime(_checkedAt) >= Interval)
        {
            _checkedAt = time.GetTimestamp();
            var lagging = await ReadLaggingCommitPointAsync(cancellationToken);
            (_isStalled, _laggingCommitPoint) = (lagging is not null && lagging.Equals(_laggingCommitPoint), lagging);
        }

        return _isStalled ? "MongoDB has changes that are not replicated to a majority of the members. The source reads only majority-committed data" : null;
    }

    private async Task<BsonValue?> ReadLaggingCommitPointAsync(CancellationToken cancellationToken)
    {
        using var timeout = new CancellationTokenSource(RequestTimeout, time);
        using var abort = CancellationTokenSource.CreateLinkedTokenSource(timeout.Token, cancellationToken);
        try
        {
            var (admin, preference) = (connection.Client.GetDatabase("admin"), connection.Client.Settings.ReadPreference);
            var hello = await admin.RunCommandAsync<BsonDocument>(new BsonDocument("hello", 1), preference, abort.Token);
            return hello.Field("lastWrite") is BsonDocument last && last.Field("majorityOpTime") is { } committed && committed != last.Field("opTime")
                ? committed
                : null;
        }
        catch (Exception error) when (error is MongoException or OperationCanceledException || MongoErrors.IsOutage(error))
        {
            // The read itself reports an outage or a cancellation.
            MongoLogMessages.CommitPointUnknown(logger, error.Message);
            return null;
        }
    }
}
