using Barnabas.Cli.Framework;
using Barnabas.Cli.Framework.Options;
using Barnabas.Fms.Collecting;
using Barnabas.Fms.Machinery;

namespace Barnabas.Cli.Verbs.Clients.Fms;

/// <summary>barnabas fms producer.</summary>
internal sealed class ProducerCommand : Verb
{
    public override async Task<int> RunAsync(VerbContext context, IReadOnlyList<string> arguments)
    {
        var parser = new OptionParser(
            "usage: barnabas fms producer [--test] [OPTION...]\nPolls the FMS API for each device and sends the readings to a topic, keyed by device number."
        );
        var servers = FmsRun.BootstrapServer(parser);
        var topic = parser.Value("topic", "String: topic", "The topic to write readings to.", FmsTopics.SensorData);
        var api = parser.Value("api", "String: url", "The FMS API.", "http://localhost:8000/");
        var devices = parser.Value("devices", "Integer: count", "The number of devices to poll, numbered from 1.", "5");
        var interval = parser.Value("interval-ms", "Integer: ms", "The polling interval.", "10000");
        var test = parser.Flag("test", "Poll once. Exits with code 1 if a reading could not be fetched or sent.");
        if (parser.ParseOrPrint(context, arguments, needsArguments: false) is not { } options)
            return 0;
        if (!Uri.TryCreate(options.Required(api).TrimEnd('/') + "/", UriKind.Absolute, out var address) || address.Scheme is not ("http" or "https"))
            throw new OptionException($"Invalid value for --api: {options.Required(api)}; it must be http://HOST:PORT/");
        var pollInterval = TimeSpan.FromMilliseconds(FmsRun.Number(options, interval, 10, 3_600_000));
        await using var producer = new ReadingProducer(
            FmsRun.Servers(options, servers),
            options.Required(topic),
            address,
            FmsRun.Number(options, devices, 1, 10_000),
            ToolEnvironment.Of(context),
            context.Out
        );
        if (options.Has(test))
            return await producer.RunRoundAsync(context.Stop) == 0 ? 0 : 1;
        await producer.RunAsync(pollInterval, context.Stop);
        return 0;
    }
}
