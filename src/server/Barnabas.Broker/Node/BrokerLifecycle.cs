using Barnabas.Broker.Cache;
using Barnabas.Broker.Cluster;
using Barnabas.Configuration.Brokers;
using Barnabas.Metadata.Publishing;
using Barnabas.Protocol;
using Barnabas.Protocol.Messages;
using Barnabas.Protocol.Threading;
using Barnabas.Storage;
using Microsoft.Extensions.Logging;

namespace Barnabas.Broker.Node;

/// <summary>
/// Manages this broker's cluster membership: registration, heartbeats, reporting of failed log directories and controlled shutdown. Runs one loop, started by
/// <see cref="RegisterAsync"/> and stopped by <see cref="StopAsync"/>.
/// </summary>
internal sealed partial class BrokerLifecycle(
    BrokerRegistrationRequest registration,
    BrokerEpoch epoch,
    BrokerConfig config,
    ControllerChannel controller,
    MetadataLoader loader,
    MetadataCache metadata,
    LogManager logs,
    BrokerMetadataPublisher publisher,
    TimeProvider time,
    ILogger logger
)
{
    private static readonly TimeSpan RetryInterval = TimeSpan.FromMilliseconds(5);
    private static readonly TimeSpan RegistrationBackoff = TimeSpan.FromMilliseconds(50);
    private static readonly TimeSpan ControllerUnreachableTimeout = TimeSpan.FromSeconds(1);

    private readonly CancellationTokenSource _stopping = new();
    private readonly TaskCompletionSource _unfenced = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private readonly TaskCompletionSource _shutdownApproved = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private readonly TaskCompletionSource<Exception> _failed = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private readonly Signal _wake = new(time);
    private readonly TimeSpan _heartbeatInterval = TimeSpan.FromMilliseconds(config.GetInt("broker.heartbeat.interval.ms"));
    private readonly LogDirFailureTracker _directoryFailures = new(logs.Directories.Count, config.GetLong("log.dir.failure.timeout.ms"), time);
    private bool _hasRegisteredAgain;
    private bool _hasLoggedRegistrationFailure;
    private bool _hasLoggedLostRegistration;
    private Task _running = Task.CompletedTask;
    private volatile bool _isReady;
    private volatile bool _wantsShutDown;

    /// <summary>Completes, with the reason, when the broker must stop because of failed log directories.</summary>
    public Task<Exception> Failed => _failed.Task.Joined();

    /// <summary>Registers the broker and waits until the local metadata includes the registration and the resulting partition changes.</summary>
    /// <exception cref="KafkaException">The controller rejects the broker, or initial.broker.registration.timeout.ms has elapsed.</exception>
    public async Task RegisterAsync()
    {
        epoch.Update(await RegisterWithRetriesAsync());
        logs.DirectoryFailed += OnDirectoryFailed;
        _running = BackgroundLoop.RunAsync("broker-heartbeat", RunAsync, time, logger, _stopping.Token);
        await metadata.WaitAsync(image => image.Provenance.LastContainedOffset >= epoch.Value, Timeout.InfiniteTimeSpan, time);
    }

    /// <summary>Requests unfencing after the logs are loaded, and waits until the controller unfences the broker.</summary>
    public async Task ServeAsync()
    {
        _isReady = true;
        Wake();
        var failed = Failed;
        var first = await Task.WhenAny(_unfenced.Task.Joined(), failed);
        if (first == failed)
            throw await failed;
        await first;
    }

    /// <summary>Requests a controlled shutdown and waits until the controller has moved partition leadership and approved it.</summary>
    public async Task ShutDownAsync(TimeSpan timeout)
    {
        _wantsShutDown = true;
        Wake();
        try
        {
            await Task.WhenAny(_shutdownApproved.Task.Joined(), _running).WaitAsync(timeout, time);
        }
        catch (TimeoutException)
        {
            BrokerLogMessages.ControlledShutdownLate(logger, registration.BrokerId, (long)timeout.TotalMilliseconds);
        }
    }

    public async Task StopAsync()
    {
        logs.DirectoryFailed -= OnDirectoryFailed;
        await _stopping.CancelLaterAsync();
        await _running;
        _unfenced.TrySetCanceled();
    }

    /// <summary>Sends a heartbeat immediately, to report a change in the state of the log directories.</summary>
    public void Wake() => _wake.Set();

    private void OnDirectoryFailed(LogDirectory directory) => Wake();

    private async Task<long> RegisterWithRetriesAsync()
    {
        ErrorCode? loggedError = null;
        var (startedAt, timeout) = (time.GetTimestamp(), RegistrationTimeout.Of(config));
        while (true)
        {
            var error = ErrorCode.NetworkException;
            string? reason;
            try
            {
                var response = await controller.SendAsync(registration, _stopping.Token);
                if (response.ErrorCode == ErrorCode.None)
                    return response.BrokerEpoch;
                (error, reason) = (response.ErrorCode, response.ErrorCode == ErrorCode.InvalidRegistration ? DescribeCopiedDirectory() : null);
            }
            catch (KafkaException e)
            {
                (error, reason) = (e.ErrorCode, e.Message);
            }
            // Retry if there is no active controller yet, the previous incarnation's session is still active, or the controller does not have this broker's
            // credentials or ACLs yet.
            if (
                error
                is not (
                    ErrorCode.NotController
                    or ErrorCode.NetworkException
                    or ErrorCode.RequestTimedOut
                    or ErrorCode.DuplicateBrokerRegistration
                    or ErrorCode.SaslAuthenticationFailed
                    or ErrorCode.UnsupportedSaslMechanism
                    or ErrorCode.ClusterAuthorizationFailed
                )
            )
                throw new KafkaException(
                    error,
                    $"The controller rejected the registration of broker {registration.BrokerId}: {reason ?? ErrorCodes.Message(error)}"
                );
            if (time.GetElapsedTime(startedAt) >= timeout)
                throw RegistrationTimeout.Elapsed(config, reason ?? ErrorCodes.Message(error));
            if (loggedError != error)
                BrokerLogMessages.RegistrationWaits(logger, registration.BrokerId, reason ?? ErrorCodes.Message(error));
            loggedError = error;
            await Task.Delay(RegistrationBackoff, time, _stopping.Token);
        }
    }

    /// <summary>
    /// Returns an error message if another broker has registered the id of one of this broker's log directories; otherwise null. The message is built here
    /// because the controller's response contains none.
    /// </summary>
    private string? DescribeCopiedDirectory() =>
        (
            from other in loader.Image.Cluster.Brokers.Values
            where other.Id != registration.BrokerId
            from directory in logs.LiveDirectories
            where other.Directories.Contains(directory.Id)
            select $"Broker {other.Id} is already registered with directory id {directory.Id}, which {directory.Path} also has. "
                + "Start a new node with empty log directories, not with a copy of another node's."
        ).FirstOrDefault();

    private async Task RunAsync()
    {
        var isShuttingDown = false;
        var (lastResponseAt, hasWarned) = (time.GetTimestamp(), false);
        while (!_stopping.IsCancellationRequested && !_shutdownApproved.Task.IsCompleted)
        {
            try
            {
                FailIfDirectoriesRequireIt();
                var wasShuttingDown = isShuttingDown;
                isShuttingDown = _wantsShutDown;
                var response = await SendAsync(isShuttingDown);
                FailurePoint.Reach("replica.heartbeat.response");
                (lastResponseAt, hasWarned) = (time.GetTimestamp(), false);
                if (response.ShouldShutDown && isShuttingDown)
                    _shutdownApproved.TrySetResult();
                else if (!response.IsFenced)
                    _unfenced.TrySetResult();
                // The first shutdown heartbeat moved leadership away, so the next one can be approved immediately.
                if (isShuttingDown && !wasShuttingDown)
                    continue;
                await RegisterDirectoriesAsync();
                var awaitsUnfencing = response.IsFenced && _isReady && !_failed.Task.IsCompleted;
                await _wake.PauseAsync(awaitsUnfencing ? RetryInterval : _heartbeatInterval, _stopping.Token);
            }
            catch (OperationCanceledException) when (_stopping.IsCancellationRequested) { }
            catch (KafkaException e)
            {
                if (e.ErrorCode is ErrorCode.StaleBrokerEpoch or ErrorCode.BrokerIdNotRegistered && !_wantsShutDown)
                {
                    if (!_hasLoggedLostRegistration)
                        RegistrationLost(logger, registration.BrokerId);
                    _hasLoggedLostRegistration = true;
                }
                // A brief outage is expected during a controller failover, so it is not logged.
                else if (!hasWarned && time.GetElapsedTime(lastResponseAt) > ControllerUnreachableTimeout)
                {
                    BrokerLogMessages.HeartbeatFailed(logger, e.Message.TrimEnd('.'));
                    hasWarned = true;
                }
                // Controlled shutdown is impossible without a controller, for example when the whole cluster is stopping.
                if (_wantsShutDown && time.GetElapsedTime(lastResponseAt) > ControllerUnreachableTimeout)
                    _shutdownApproved.TrySetResult();
                await _wake.PauseAsync(RegistrationBackoff, _stopping.Token);
            }
        }
    }

    /// <summary>Adds this broker's log directory ids to its registration after an upgrade to a metadata.version that supports them (KAFKA-16952).</summary>
    private async Task RegisterDirectoriesAsync()
    {
        var image = loader.Image;
        if (_hasRegisteredAgain || !image.Features.SupportsDirectoryAssignment)
            return;
        if (image.Cluster.Broker(registration.BrokerId) is not { Directories.Count: 0 } known || known.IncarnationId != registration.IncarnationId)
            return;
        registration.LogDirs = [.. logs.LiveDirectories.Select(directory => directory.Id)];
        try
        {
            var response = await controller.SendAsync(registration, _stopping.Token, _heartbeatInterval);
            if (response.ErrorCode != ErrorCode.None)
                throw new KafkaException(response.ErrorCode);
            epoch.Update(response.BrokerEpoch);
            _hasRegisteredAgain = true;
        }
        catch (KafkaException e)
        {
            if (!_hasLoggedRegistrationFailure)
                DirectoryRegistrationFailed(logger, registration.BrokerId, e.Message);
            _hasLoggedRegistrationFailure = true;
        }
    }

    private void FailIfDirectoriesRequireIt()
    {
        var reason = _directoryFailures.FindReasonToStop(logs.Directories.Count(d => d.State.IsOffline))
            ?? (logs.Directories.Any(d => d.State.HasTimedOut) ? _directoryFailures.FindBlockedPublisher(publisher.PublishingOffset) : null);
        if (_failed.Task.IsCompleted || reason is null)
            return;
        var paths = string.Join(", ", logs.Directories.Where(directory => directory.State.IsOffline).Select(directory => directory.Path));
        StoppingForFailedDirectories(logger, registration.BrokerId, reason, paths);
        _failed.TrySetResult(new KafkaStorageException($"Shutdown broker because {reason}: {paths}"));
    }

    private async Task<BrokerHeartbeatResponse> SendAsync(bool wantsShutDown)
    {
        var offline = logs.Directories.Where(d => d.State.IsOffline).ToList();
        // Without registered directories the controller ignores the report, which matters only if another broker could take over.
        var cluster = loader.Image.Cluster;
        var isReportEffective = cluster.Broker(registration.BrokerId) is { Directories.Count: > 0 } || cluster.Brokers.Count == 1;
        var request = new BrokerHeartbeatRequest
        {
            BrokerId = registration.BrokerId,
            BrokerEpoch = epoch.Value,
            CurrentMetadataOffset = loader.LastAppliedOffset,
            WantFence = !_isReady,
            WantShutDown = wantsShutDown,
            OfflineLogDirs = [.. offline.Where(d => d.Id != Uuid.Zero).Select(d => d.Id)],
            CordonedLogDirs = loader.Image.Features.SupportsCordonedDirectories ? [.. logs.CordonedDirectories.Select(d => d.Id)] : null,
        };
        var response = await controller.SendAsync(request, _stopping.Token, _heartbeatInterval * 2);
        if (response.ErrorCode != ErrorCode.None)
            throw new KafkaException(response.ErrorCode);
        if (isReportEffective)
            _directoryFailures.OnReported(offline.Count);
        return response;
    }

    [LoggerMessage(3455, LogLevel.Warning, "Failed to register the log directories of broker {BrokerId} after a metadata.version upgrade: {Reason} Retrying.")]
    private static partial void DirectoryRegistrationFailed(ILogger logger, int brokerId, string reason);

    [LoggerMessage(3456, LogLevel.Critical, "Stopping broker {BrokerId} because {Reason}: {Directories}")]
    private static partial void StoppingForFailedDirectories(ILogger logger, int brokerId, string reason, string directories);

    [LoggerMessage(
        3634,
        LogLevel.Warning,
        "The controller no longer has this registration of broker {BrokerId}: the broker was unregistered, or another process registered with its id. "
            + "It stays fenced. Restart it to register again."
    )]
    private static partial void RegistrationLost(ILogger logger, int brokerId);
}
