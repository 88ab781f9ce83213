using System.Globalization;
using Barnabas.Cli.Framework;
using Barnabas.Cli.Framework.Arguments;
using Barnabas.Fms.Analysis;
using Barnabas.Fms.Machinery;
using Barnabas.Fms.Relaying;
using Barnabas.Fms.Watching;

namespace Barnabas.Cli.Verbs.Clients.Fms;

/// <summary>barnabas fms analyser.</summary>
internal sealed class AnalyserCommand : Verb
{
    private const int Partitions = 2;

    public override async Task<int> RunAsync(VerbContext context, IReadOnlyList<string> arguments)
    {
        var parser = new ArgumentParser(
            "usage: barnabas fms analyser [OPTION...]\nClassifies readings as NORMAL or CRITICAL using moving averages, thresholds and failures, "
                + "then writes and displays the results. Delivery is at least once: offsets are committed after the results are acknowledged."
        );
        var connection = FmsRun.Connection(parser);
        var input = parser.Value("--input", "The topic to consume readings from.", defaultValue: FmsTopics.SensorData, metavar: "TOPIC");
        var output = parser.Value("--output", "The topic to write results to.", defaultValue: FmsTopics.SensorAlerts, metavar: "TOPIC");
        var group = parser.Value("--group", "The consumer group; several analysers of one group share the work.", defaultValue: "fms-analyser");
        var sensor = parser.Value("--sensor-threshold", "The alert threshold for sensor values.", defaultValue: "90", metavar: "VALUE");
        var motor = parser.Value("--motor-threshold", "The alert threshold for motor values.", defaultValue: "1500", metavar: "VALUE");
        var window = parser.Value("--window", "How many readings a moving average covers.", defaultValue: "10", metavar: "N");
        var quiet = parser.Flag("--quiet", "Do not display results.");
        var options = parser.Parse(arguments);
        var relay = new RelayOptions
        {
            Connection = connection(options),
            InputTopic = options.Required(input),
            OutputTopic = options.Required(output),
            GroupId = options.Required(group),
        };
        var analysis = new AnalysisOptions
        {
            SensorThreshold = Threshold(options, sensor),
            MotorThreshold = Threshold(options, motor),
            WindowReadings = FmsRun.Number(options, window, 1, 10_000),
        };
        var environment = ToolEnvironment.Of(context);
        await FmsTopics.CreateAsync(relay.Connection, [relay.InputTopic, relay.OutputTopic], Partitions, environment, context.Stop);
        var running = Relays.AnalyseAsync(relay, analysis, new RelayProgress(), environment, context.Stop);
        if (!options.Has(quiet))
            await new AlertWatch(relay.Connection, relay.OutputTopic, fromBeginning: false, environment, context.Out, context.IsTerminal).RunAsync(
                context.Stop
            );
        await running;
        return 0;
    }

    private static double Threshold(ArgumentSet options, Argument option) =>
        double.TryParse(options.Required(option), NumberStyles.Float, CultureInfo.InvariantCulture, out var value) && double.IsFinite(value)
            ? value
            : throw new OptionException($"Invalid value for {option.Names[0]}: {options.Required(option)} is not a number");
}
