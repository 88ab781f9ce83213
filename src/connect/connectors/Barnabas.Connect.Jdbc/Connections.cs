using System.Data.Common;
using System.Net.Sockets;
using Barnabas.Connect.Config;
using Barnabas.Connect.Errors;
using Barnabas.Connect.Jdbc.Dialects;
using Barnabas.Protocol.Threading;
using Microsoft.Extensions.Logging;

namespace Barnabas.Connect.Jdbc;

/// <summary>Opens and closes the connections of one connector or task, without depending on a driver to honor cancellation. Not thread-safe.</summary>
internal sealed class Connections(IDatabaseDialect dialect, ConfigValues values, TimeProvider time, ILogger logger)
{
    private static readonly TimeSpan StallThreshold = TimeSpan.FromSeconds(2);
    private static readonly TimeSpan CloseTimeout = TimeSpan.FromSeconds(2);

    private bool _hasLoggedRemarks;
    private bool _isWaiting;

    /// <summary>Receives the reason while the database is unreachable, and null when it responds again.</summary>
    public Action<string?> WaitsFor { get; init; } = _ => { };

    /// <summary>Whether an exception means that the database or the network failed. Drivers do not wrap all of these in a <see cref="DbException"/>.</summary>
    public static bool IsDatabaseFailure(Exception error) => error is DbException or IOException or SocketException or TimeoutException;

    /// <summary>Whether <see cref="OpenAsync(CancellationToken)"/> has failed for a reason that may end without a restart.</summary>
    public static bool IsOutage(ConnectException error) =>
        error.InnerException is { } cause && IsDatabaseFailure(cause) && !DatabaseErrors.IsLoginRejected(cause);

    /// <summary>Opens a connection in up to <c>connection.attempts</c> attempts.</summary>
    /// <exception cref="ConnectException">The last attempt failed.</exception>
    public Task<DbConnection> OpenAsync(CancellationToken cancellationToken) => OpenAsync(waitsForOutage: false, cancellationToken);

    /// <summary>Opens a connection during a start. Waits for the end of an outage unless <c>connection.attempts</c> is set.</summary>
    /// <exception cref="ConnectException">The last attempt failed.</exception>
    public Task<DbConnection> OpenAfterOutageAsync(CancellationToken cancellationToken) => OpenAsync(!values.IsGiven("connection.attempts"), cancellationToken);

    private async Task<DbConnection> OpenAsync(bool waitsForOutage, CancellationToken cancellationToken)
    {
        if (!_hasLoggedRemarks)
            foreach (var remark in dialect.Remarks)
                JdbcLogMessages.WithoutEffect(logger, remark);
        _hasLoggedRemarks = true;
        var (attempts, backoff) = (values.GetInt("connection.attempts"), values.GetMilliseconds("connection.backoff.ms"));
        for (var attempt = 1; ; attempt++)
        {
            try
            {
                return await OpenOnceAsync(cancellationToken);
            }
            catch (Exception error) when (IsDatabaseFailure(error))
            {
                cancellationToken.ThrowIfCancellationRequested();
                var reason = HostNames.Reason(error, error.Message);
                if (attempt >= attempts && (!waitsForOutage || DatabaseErrors.IsLoginRejected(error)))
                    throw new ConnectException($"The database {dialect.Place} cannot be reached after {attempts} attempt(s): {reason}", error);
                if (attempt < attempts)
                    JdbcLogMessages.ConnectionFailed(logger, attempt, attempts, reason, backoff);
                Report($"The database {dialect.Place} cannot be reached: {reason}");
                await Task.Delay(backoff, time, cancellationToken);
            }
        }
    }

    /// <summary>Makes one attempt to open a connection.</summary>
    public async Task<DbConnection> OpenOnceAsync(CancellationToken cancellationToken)
    {
        var opening = OpenInBackgroundAsync(cancellationToken);
        try
        {
            return await WatchAsync(opening.WaitAsync(cancellationToken), cancellationToken);
        }
        catch (OperationCanceledException)
        {
            _ = DiscardAsync(opening);
            throw;
        }
    }

    /// <summary>Awaits a database call and reports it while it is slow.</summary>
    /// <exception cref="TimeoutException">The driver cancelled the call although <paramref name="cancellationToken"/> is not cancelled.</exception>
    public async Task<T> WatchAsync<T>(Task<T> call, CancellationToken cancellationToken)
    {
        if (await IsSlowAsync(call) && !_isWaiting)
            Report($"The database {dialect.Place} does not respond");
        try
        {
            var result = await call;
            if (_isWaiting)
                Report(null);
            return result;
        }
        catch (OperationCanceledException error) when (!cancellationToken.IsCancellationRequested)
        {
            throw new TimeoutException(error.Message, error);
        }
    }

    /// <summary>Awaits the query of a table and reports it while it is slow, for example because another session has locked the table.</summary>
    public async Task<T> WatchQueryAsync<T>(Task<T> query, string name)
    {
        if (!await IsSlowAsync(query))
            return await query;
        Report($"The database {dialect.Place} has not finished reading {name}");
        try
        {
            return await query;
        }
        finally
        {
            Report(null);
        }
    }

    /// <summary>
    /// Runs a task's cleanup, during which the driver may block. If the database does not respond in time, returns and lets the cleanup continue in the
    /// background.
    /// </summary>
    public async Task CloseAsync(Func<Task> close)
    {
        var closing = RunAsync();
        await closing.WaitAsync(CloseTimeout, time).Ended();
        if (closing.IsCompleted)
            await closing;
        else
            JdbcLogMessages.CloseTimedOut(logger, dialect.Place, CloseTimeout);

        async Task RunAsync()
        {
            await Task.Yield();
            await close();
        }
    }

    private static async Task DiscardAsync(Task<DbConnection> opening)
    {
        await ((Task)opening).Ended();
        if (opening.IsCompletedSuccessfully)
            await (await opening).DisposeAsync();
    }

    // Some drivers connect synchronously, and Npgsql ignores the token during parts of its handshake.
    private async Task<DbConnection> OpenInBackgroundAsync(CancellationToken cancellationToken)
    {
        await Task.Yield();
        return await dialect.OpenAsync(cancellationToken);
    }

    private async Task<bool> IsSlowAsync(Task call)
    {
        await call.Joined().WaitAsync(StallThreshold, time, CancellationToken.None).Ended();
        return !call.IsCompleted;
    }

    private void Report(string? reason)
    {
        _isWaiting = reason is not null;
        WaitsFor(reason);
    }
}
