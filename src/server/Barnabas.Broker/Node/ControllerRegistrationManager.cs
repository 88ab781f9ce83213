using Barnabas.Broker.Cluster;
using Barnabas.Metadata.Image;
using Barnabas.Metadata.Publishing;
using Barnabas.Protocol;
using Barnabas.Protocol.Messages;
using Barnabas.Protocol.Threading;
using Microsoft.Extensions.Logging;

namespace Barnabas.Broker.Node;

/// <summary>
/// Registers this controller's endpoints and features (KIP-919) for admin clients that use bootstrap.controllers. Registers as soon as the metadata version
/// supports it, and again if the metadata shows another incarnation. Receives metadata on the loader's thread and registers in a background loop, started by
/// <see cref="Start"/> and stopped by <see cref="StopAsync"/>.
/// </summary>
internal sealed class ControllerRegistrationManager(ControllerRegistrationRequest registration, ControllerChannel controller, TimeProvider time, ILogger logger)
    : IMetadataPublisher
{
    private static readonly TimeSpan RetryDelay = TimeSpan.FromMilliseconds(100);
    private const int FailuresBeforeWarning = 10;

    private readonly CancellationTokenSource _stopping = new();
    private readonly Signal _wake = new(time);
    private volatile bool _needsRegistration;
    private Task _running = Task.CompletedTask;
    private int _failures;

    public void Start() => _running = BackgroundLoop.RunAsync("controller-registration", RunAsync, time, logger, _stopping.Token);

    public async Task StopAsync()
    {
        await _stopping.CancelLaterAsync();
        await _running;
    }

    /// <summary>Whether the metadata contains this registration, or its version does not support controller registration.</summary>
    public bool IsDone(MetadataImage image) =>
        !image.Features.SupportsControllerRegistration
        || (image.Cluster.Controllers.TryGetValue(registration.ControllerId, out var known) && known.IncarnationId == registration.IncarnationId);

    public void OnMetadataUpdate(MetadataDelta delta, MetadataImage image)
    {
        var wasNeeded = _needsRegistration;
        // Set the flag before waking the loop, which reads it.
        _needsRegistration = !IsDone(image);
        if (_needsRegistration && !wasNeeded)
            _wake.Set();
    }

    private async Task RunAsync()
    {
        while (!_stopping.IsCancellationRequested)
        {
            if (_needsRegistration && !await TryRegisterAsync())
                await Task.Delay(RetryDelay, time, _stopping.Token);
            else
                await _wake.PauseAsync(Timeout.InfiniteTimeSpan, _stopping.Token);
        }
    }

    private async Task<bool> TryRegisterAsync()
    {
        try
        {
            var response = await controller.SendAsync(registration, _stopping.Token);
            if (response.ErrorCode != ErrorCode.None)
                throw new KafkaException(response.ErrorCode, response.ErrorMessage ?? ErrorCodes.Message(response.ErrorCode));
            _failures = 0;
            return true;
        }
        catch (KafkaException e)
        {
            // The first failures are expected while the quorum forms, so they are not logged.
            if (++_failures == FailuresBeforeWarning)
                BrokerLogMessages.ControllerRegistrationFailed(logger, registration.ControllerId, e);
            return false;
        }
    }
}
