using Barnabas.Client;
using Barnabas.Client.Consumer;
using Barnabas.Client.Consumer.Sharing;
using Barnabas.Hosting.Handlers;
using Barnabas.Hosting.Lifecycle;
using Barnabas.Protocol;
using Barnabas.Protocol.Threading;
using Microsoft.Extensions.DependencyInjection;

namespace Barnabas.Hosting.Sharing;

/// <summary>The hosted service of one share handler. It owns the dead letter producer, and replaces a member whose membership has failed.</summary>
internal sealed class ShareHandlerService(
    HandlerDefinition handler,
    int? deliveryLimit,
    ClusterSettings cluster,
    ConsumerOptions options,
    IServiceProvider services
) : WorkerService($"The share handler of {handler.Name}", cluster, services)
{
    private static readonly TimeSpan MinBackoff = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan MaxBackoff = TimeSpan.FromSeconds(30);

    private volatile ShareMember? _member;
    private volatile string? _problem;

    /// <summary>Runs the handler until it has stopped. Options that are invalid throw synchronously.</summary>
    public Task RunAsync(ClientEnvironment environment, ShutdownTokens shutdown)
    {
        if (options.GroupId is not { } group)
        {
            throw new InvalidOperationException(
                $"The share handler of {handler.Name} needs a group: set GroupId in the configuration, or configure it where the handler is added."
            );
        }

        if (options.AutoOffsetReset == OffsetReset.None)
            throw new InvalidOperationException($"The share handler of {handler.Name} cannot use AutoOffsetReset=None, which share groups do not support.");
        var handlers = Services.GetRequiredService<HandlerRegistry>().Workers.OfType<HandlerService>();
        if (handlers.FirstOrDefault(other => other.Cluster == Cluster && other.Options.GroupId == group) is { } rival)
        {
            throw new InvalidOperationException(
                $"The share handler of {handler.Name} and the handler of {rival.Handler.Name} both use group {group}, but a group has only one type. "
                    + "Set another one where the share handler is added: configure: options => options with { GroupId = ... }"
            );
        }

        var memory = Services.GetRequiredService<HostMemory>();
        var fetcher = new ShareFetcher(memory.Limit(options), environment);
        try
        {
            var topic = handler.Options.DeadLetterTopic;
            return RunAsync(fetcher, topic is null ? null : new(topic, group, Cluster!.ProducerFor(options, Services), environment), environment, shutdown);
        }
        catch
        {
            Blocking.Wait(fetcher.DisposeAsync());
            throw;
        }
    }

    protected override Task Start(ShutdownTokens shutdown) => RunAsync(ClusterSettings.EnvironmentOf(Services), shutdown);

    protected override IEnumerable<string> DescribeProblems()
    {
        var member = _member;
        var problem = member is { IsAssigned: true } ? member.ReadProblem : member?.ReadProblem ?? _problem;
        return (member?.DescribeJobProblems() ?? []).Concat(problem is null ? [] : [$"Cannot consume {handler.Name}: {problem}"]);
    }

    private async Task RunAsync(ShareFetcher fetcher, DeadLetterProducer? deadLetters, ClientEnvironment environment, ShutdownTokens shutdown)
    {
        OneThread.LeaveCallersContext();
        var logger = environment.LoggerFactory.CreateLogger("Barnabas.Hosting");
        var memory = Services.GetRequiredService<HostMemory>();
        var setup = new ShareGroupSetup(options, environment, logger);
        var invoker = new HandlerInvoker(handler, options.GroupId!, Services, environment.Time);
        await using var producer = deadLetters;
        for (var failures = 1; ; failures++)
        {
            try
            {
                var limit = await setup.ConfigureAsync(deliveryLimit, shutdown.Stopping);
                if (deadLetters is not null)
                    await setup.RequireTopicAsync(deadLetters.Topic, Cluster!.ProducerFor(options, Services), shutdown.Stopping);
                var jobs = new ShareJobRunner(fetcher, memory.Limit(handler.Options), limit, invoker, deadLetters, logger);
                _member = new ShareMember(fetcher, jobs, handler, options, logger);
                await _member.RunAsync(shutdown);
            }
            catch (OperationCanceledException) when (shutdown.Stopping.IsCancellationRequested)
            {
                return;
            }
            catch (KafkaException error)
            {
                HostingLogMessages.ConsumingFailed(logger, handler.Name, error.Message);
                _problem = error.Message;
            }
            finally
            {
                await fetcher.DisposeAsync();
                _member?.LogFailedAcknowledgements();
                _member = null;
            }

            await Task.Delay(ExponentialBackoff.After(failures, MinBackoff, MaxBackoff), environment.Time, shutdown.Stopping).Ended();
            if (shutdown.Stopping.IsCancellationRequested)
                return;
            fetcher = new ShareFetcher(memory.Limit(options), environment);
        }
    }
}
