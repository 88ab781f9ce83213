using System.Globalization;
using Barnabas.Cli.Framework;
using Barnabas.Cli.Framework.Arguments;
using Barnabas.Client.Consumer;
using Barnabas.Client.Producer;
using Barnabas.Mirror.Legacy;
using Barnabas.Protocol;
using Barnabas.Server;
using Barnabas.Server.Jvm;
using Microsoft.Extensions.Logging;

namespace Barnabas.Cli.Verbs.Mirror.Legacy;

/// <summary>kafka-mirror-maker: copies records to topics of the same name, at least once, with a consumer group and one shared producer.</summary>
internal sealed class LegacyMirrorVerb : Verb
{
    private readonly LegacyMirrorOptions _all = new();

    public override async Task<int> RunAsync(VerbContext context, IReadOnlyList<string> arguments)
    {
        var options = _all.Parser.ParseOrHelp(arguments);
        var settings = _all.Read(options);
        var environment = ToolEnvironment.Of(context);
        var logger = environment.LoggerFactory.CreateLogger("kafka.tools.MirrorMaker");
        var consumers = ConfigFile.Read(options.Required(_all.ConsumerConfig), properties => ConsumerOptionsOf(properties, logger));
        var (producer, isSync) = ConfigFile.Read(options.Required(_all.ProducerConfig), properties => ProducerOptionsOf(properties, logger));
        if (consumers.BootstrapServers == producer.BootstrapServers)
            throw new VerbException($"The consumer and the producer both use {producer.BootstrapServers}, so each record would be copied indefinitely.");
        await ToolClients.RequireAddressAsync(consumers, context.Stop);
        await ToolClients.RequireAddressAsync(producer, context.Stop);

        await using var target = new MirrorProducer(producer, isSync, settings.AbortsOnFailure, environment, logger);
        using var stopping = CancellationTokenSource.CreateLinkedTokenSource(context.Stop, target.Failed);
        var streams = Task.WhenAll(Enumerable.Range(0, settings.Streams).Select(index => Task.Run(() => RunStreamAsync(index), CancellationToken.None)));
        await streams.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        if (target.Skipped > 0)
            context.Error.WriteLine($"Skipped {target.Skipped} records that could not be sent.");
        if (target.Failure is { } failure)
            throw new VerbException($"{failure} Stopping without committing its offset. To skip such records, use --abort.on.send.failure false.");
        await streams;
        return 0;

        async Task RunStreamAsync(int index)
        {
            try
            {
                var clientId = string.Create(CultureInfo.InvariantCulture, $"{consumers.GroupId}-{index}");

                // Streams with one static member ID would fence each other.
                var instanceId = consumers.GroupInstanceId is { } id && settings.Streams > 1 ? $"{id}-{index}" : consumers.GroupInstanceId;
                await using var stream = new MirrorStream(
                    consumers with
                    {
                        ClientId = clientId,
                        GroupInstanceId = instanceId,
                    },
                    settings,
                    target,
                    environment,
                    logger
                );
                await stream.RunAsync(stopping.Token);
            }
            finally
            {
                await stopping.CancelAsync();
            }
        }
    }

    private static ConsumerOptions ConsumerOptionsOf(Dictionary<string, string> properties, ILogger logger)
    {
        if (!properties.ContainsKey("bootstrap.servers") && properties.ContainsKey("zookeeper.connect"))
            throw new Configuration.ConfigException("zookeeper.connect is not supported. Set bootstrap.servers to the source cluster's brokers.");
        if (properties.GetValueOrDefault("group.id", "").Trim().Length == 0)
            throw new Configuration.ConfigException("Missing required configuration \"group.id\", the consumer group that stores the mirror's offsets.");
        if (properties.GetValueOrDefault("enable.auto.commit", "").Trim().Equals("true", StringComparison.OrdinalIgnoreCase))
            LegacyMirrorLogMessages.AutoCommitIgnored(logger);
        properties["enable.auto.commit"] = "false";
        // The latest offset would skip the first records of a new topic, and all that remain after retention has overtaken the mirror.
        properties.TryAdd("auto.offset.reset", "earliest");
        properties.Remove("key.deserializer");
        properties.Remove("value.deserializer");
        return ConsumerOptions.Parse(LoginFile.Complete(properties));
    }

    private static (ProducerOptions Options, bool IsSync) ProducerOptionsOf(Dictionary<string, string> properties, ILogger logger)
    {
        var isSync = properties.Remove("producer.type", out var type) && type.Trim() == "sync";
        properties.Remove("key.serializer");
        properties.Remove("value.serializer");
        properties.TryAdd("acks", "all");
        properties.TryAdd("max.in.flight.requests.per.connection", "1");
        properties.TryAdd("delivery.timeout.ms", "2147483647");
        properties.TryAdd("max.block.ms", "2147483647");
        if (properties["acks"].Trim() is "0" or "1")
            LegacyMirrorLogMessages.WeakAcks(logger, properties["acks"].Trim());
        return (ProducerOptions.Parse(LoginFile.Complete(properties)), isSync);
    }
}
