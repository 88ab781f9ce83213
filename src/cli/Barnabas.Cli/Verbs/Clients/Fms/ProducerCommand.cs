using Barnabas.Cli.Framework;
using Barnabas.Cli.Framework.Arguments;
using Barnabas.Fms.Collecting;
using Barnabas.Fms.Machinery;

namespace Barnabas.Cli.Verbs.Clients.Fms;

/// <summary>barnabas fms producer.</summary>
internal sealed class ProducerCommand : Verb
{
    public override async Task<int> RunAsync(VerbContext context, IReadOnlyList<string> arguments)
    {
        var parser = new ArgumentParser(
            "usage: barnabas fms producer [--test] [OPTION...]\nPolls the FMS API for each device and sends the readings to a topic, keyed by device number."
        );
        var connection = FmsRun.Connection(parser);
        var topic = parser.Value("--topic", "The topic to write readings to.", defaultValue: FmsTopics.SensorData);
        var api = parser.Value("--api", "The FMS API.", defaultValue: "http://localhost:8000/", metavar: "URL");
        var devices = parser.Value("--devices", "The number of devices to poll, numbered from 1.", defaultValue: "5", metavar: "N");
        var interval = parser.Value("--interval-ms", "The polling interval.", defaultValue: "10000", metavar: "MS");
        var test = parser.Flag("--test", "Poll once. Exits with code 1 if a reading could not be fetched or sent.");
        var options = parser.Parse(arguments);
        if (!Uri.TryCreate(options.Required(api).TrimEnd('/') + "/", UriKind.Absolute, out var address) || address.Scheme is not ("http" or "https"))
            throw new OptionException($"Invalid value for --api: {options.Required(api)}; it must be http://HOST:PORT/");
        var pollInterval = TimeSpan.FromMilliseconds(FmsRun.Number(options, interval, 10, 3_600_000));
        await using var producer = new ReadingProducer(
            connection(options),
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
