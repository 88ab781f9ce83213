using Barnabas.Client;
using Barnabas.Client.Admin;
using Barnabas.Client.Consumer;
using Barnabas.Hosting.Lifecycle;
using Barnabas.Hosting.Retrying;
using Barnabas.Protocol;
using Barnabas.Protocol.Threading;
using Microsoft.Extensions.DependencyInjection;

namespace Barnabas.Hosting.Handlers;

/// <summary>The hosted service of one handler. It owns the handler's consumers and its dead letter producer.</summary>
internal sealed class HandlerService(HandlerDefinition handler, ClusterSettings cluster, ConsumerOptions options, IServiceProvider services)
    : WorkerService($"The handler of {handler.Name}", cluster, services)
{
    private volatile IReadOnlyList<HandlerConsumer> _consumers = [];
    private volatile string? _retryTopicProblem;

    public HandlerDefinition Handler => handler;

    public ConsumerOptions Options => options;

    protected override IEnumerable<string> DescribeProblems() =>
        _retryTopicProblem is { } problem
            ? [$"Cannot consume {handler.Name}: {problem}"]
            : _consumers.SelectMany(static consumer => consumer.DescribeProblems());

    /// <summary>Creates the clients here, so that invalid options fail the start of the host.</summary>
    protected override Task Start(ShutdownTokens shutdown)
    {
        if (options.GroupId is null)
        {
            throw new InvalidOperationException(
                $"The handler of {handler.Name} needs a group: set GroupId in the configuration, or configure it where the handler is added."
            );
        }

        // The consumers would never see a retried record that was written to another cluster.
        if (handler.Options.RetryDelays.Count > 0 && !Cluster!.Producer(Services).BootstrapServers.Order().SequenceEqual(options.BootstrapServers.Order()))
            throw new InvalidOperationException(
                $"The handler of {handler.Name} has RetryDelays, so the producer and consumer settings need the same BootstrapServers."
            );

        var environment = ClusterSettings.EnvironmentOf(Services);
        var memory = Services.GetRequiredService<HostMemory>();
        var limited = handler with { Options = memory.Limit(handler.Options) };
        var deadLetters = handler.Options.DeadLetterTopic is { } topic
            ? new DeadLetterProducer(topic, options.GroupId, Cluster!.ProducerFor(options, Services), environment)
            : null;
        try
        {
            var members = Services.GetRequiredService<HandlerRegistry>().InstanceIdsOf(this).Select(id => memory.Limit(options) with { GroupInstanceId = id });
            _consumers = [.. members.Select(member => new HandlerConsumer(limited, member, deadLetters, environment, Services))];
        }
        catch when (deadLetters is not null)
        {
            deadLetters.Dispose();
            throw;
        }

        return RunAsync(deadLetters, environment, shutdown);
    }

    private async Task RunAsync(DeadLetterProducer? deadLetters, ClientEnvironment environment, ShutdownTokens shutdown)
    {
        OneThread.LeaveCallersContext();
        using var stopping = CancellationTokenSource.CreateLinkedTokenSource(shutdown.Stopping);
        await using (deadLetters)
        {
            var retryTopics = deadLetters is null ? [] : await EnsureRetryTopicsAsync(environment, stopping.Token);
            await Task.WhenAll(_consumers.Select(consumer => RunConsumerAsync(consumer, retryTopics)));
        }

        // If one consumer fails, the others stop too, so that the host receives the exception.
        async Task RunConsumerAsync(HandlerConsumer consumer, List<string> retryTopics)
        {
            try
            {
                await consumer.RunAsync(shutdown with { Stopping = stopping.Token }, retryTopics);
            }
            finally
            {
                await stopping.CancelLaterAsync();
            }
        }
    }

    // Before the consumers subscribe, which could create the topics with the cluster's default retention.
    private async Task<List<string>> EnsureRetryTopicsAsync(ClientEnvironment environment, CancellationToken stopping)
    {
        var logger = environment.LoggerFactory.CreateLogger("Barnabas.Hosting");
        var routing = new RetryRouting(handler.Topics, options.GroupId!, handler.Options.RetryDelays);
        await using var admin = new AdminClient(new(options), environment);
        for (var failures = 1; !stopping.IsCancellationRequested; failures++)
        {
            try
            {
                var topics = await RetryTopics.EnsureAsync(admin, routing, stopping);
                _retryTopicProblem = null;
                return topics;
            }
            catch (OperationCanceledException) when (stopping.IsCancellationRequested)
            {
                break;
            }
            catch (KafkaException error)
            {
                HostingLogMessages.ConsumingFailed(logger, handler.Name, error.Message);
                _retryTopicProblem = error.Message;
                await Task.Delay(ExponentialBackoff.After(failures, TimeSpan.FromSeconds(1), TimeSpan.FromSeconds(30)), environment.Time, stopping).Ended();
            }
        }

        return [];
    }
}
