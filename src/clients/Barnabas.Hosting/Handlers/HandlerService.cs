using Barnabas.Client.Consumer;
using Barnabas.Protocol.Threading;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;

namespace Barnabas.Hosting.Handlers;

/// <summary>The hosted service of one handler. It owns the handler's consumers and its dead letter producer.</summary>
internal sealed class HandlerService : BackgroundService, IHostedLifecycleService
{
    private readonly IServiceProvider _services;
    private readonly HandlerRegistry _registry;
    private CancellationTokenSource _stopping = new();
    private volatile IReadOnlyList<HandlerConsumer> _consumers = [];
    private Task _running = Task.CompletedTask;
    private volatile string? _failure;

    public HandlerService(HandlerDefinition handler, ClusterSettings cluster, ConsumerOptions options, IServiceProvider services)
    {
        (Handler, Cluster, Options, _services) = (handler, cluster, options, services);
        _registry = services.GetRequiredService<HandlerRegistry>();
        _registry.Add(this);
    }

    public HandlerDefinition Handler { get; }

    public ClusterSettings Cluster { get; }

    public ConsumerOptions Options { get; }

    public IEnumerable<string> DescribeProblems() =>
        _failure is { } failure
            ? [$"The handler of {Handler.Name} has stopped: {failure}"]
            : _consumers.SelectMany(static consumer => consumer.DescribeProblems());

    public Task StartingAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    /// <summary>Creates the clients here, so that invalid options fail the start of the host.</summary>
    public override async Task StartAsync(CancellationToken cancellationToken)
    {
        if (Options.GroupId is null)
        {
            throw new InvalidOperationException(
                $"The handler of {Handler.Name} needs a group: set GroupId in the configuration, or configure it where the handler is added."
            );
        }

        var environment = ClusterSettings.EnvironmentOf(_services);
        var deadLetters = Handler.Options.DeadLetterTopic is { } topic ? new DeadLetterProducer(topic, Cluster.Producer(), environment) : null;
        try
        {
            var members = _registry.InstanceIdsOf(this).Select(id => Options with { GroupInstanceId = id });
            _consumers = [.. members.Select(options => new HandlerConsumer(Handler, options, deadLetters, environment, _services))];
        }
        catch when (deadLetters is not null)
        {
            await deadLetters.DisposeAsync();
            throw;
        }

        // Not in ExecuteAsync, which never runs if the host stops immediately.
        (_stopping, _failure) = (new CancellationTokenSource(), null);
        _running = RunAsync(deadLetters, _stopping);
        await base.StartAsync(cancellationToken);
    }

    public Task StartedAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    /// <summary>
    /// Starts draining the handler. Draining starts at this early stage because the host calls <see cref="StopAsync"/> on its services one at a time, and they
    /// all share one timeout.
    /// </summary>
    public Task StoppingAsync(CancellationToken cancellationToken) => _stopping.CancelLaterAsync();

    public override async Task StopAsync(CancellationToken cancellationToken)
    {
        await _stopping.CancelLaterAsync();
        await _running.WaitAsync(cancellationToken).Ended();
        await base.StopAsync(cancellationToken);
    }

    public Task StoppedAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    public override void Dispose()
    {
        _stopping.Cancel();
        base.Dispose();
    }

    protected override Task ExecuteAsync(CancellationToken stoppingToken) => _running;

    private async Task RunAsync(DeadLetterProducer? deadLetters, CancellationTokenSource stopping)
    {
        OneThread.LeaveCallersContext();
        await using (deadLetters)
            await Task.WhenAll(_consumers.Select(consumer => RunConsumerAsync(consumer, stopping)));
    }

    // If one consumer fails, the others stop too, so that the host receives the exception.
    private async Task RunConsumerAsync(HandlerConsumer consumer, CancellationTokenSource stopping)
    {
        try
        {
            await consumer.RunAsync(stopping.Token);
        }
        catch (Exception error)
        {
            // The host keeps running if its BackgroundServiceExceptionBehavior is Ignore.
            _failure ??= error.Message;
            throw;
        }
        finally
        {
            await stopping.CancelLaterAsync();
        }
    }
}
