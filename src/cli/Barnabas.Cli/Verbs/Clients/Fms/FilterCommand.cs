using Barnabas.Cli.Framework;
using Barnabas.Cli.Framework.Arguments;
using Barnabas.Fms.Machinery;
using Barnabas.Fms.Relaying;

namespace Barnabas.Cli.Verbs.Clients.Fms;

/// <summary>barnabas fms filter.</summary>
internal sealed class FilterCommand : Verb
{
    private const int Partitions = 2;

    public override async Task<int> RunAsync(VerbContext context, IReadOnlyList<string> arguments)
    {
        var parser = new ArgumentParser(
            "usage: barnabas fms filter --keyword WORD [OPTION...]\nCopies records whose value contains a keyword from one topic to another, at least once."
        );
        var connection = FmsRun.Connection(parser);
        var keyword = parser.Value("--keyword", "REQUIRED: The keyword to match. Repeat the option to match any of several.");
        var ignoreCase = parser.Flag("--ignore-case", "Ignore ASCII case when matching.");
        var input = parser.Value("--input", "The topic to consume from.", defaultValue: FmsTopics.SensorAlerts, metavar: "TOPIC");
        var output = parser.Value("--output", "The topic to write matching records to.", defaultValue: FmsTopics.CriticalAlerts, metavar: "TOPIC");
        var group = parser.Value("--group", "The consumer group.", defaultValue: "fms-filter");
        var options = parser.ParseOrHelp(arguments);
        options.Require(keyword);
        if (options.ValuesOf(keyword).Any(string.IsNullOrEmpty))
            throw new OptionException("Invalid value for --keyword: it must not be empty");
        if (options.Required(input) == options.Required(output))
            throw new OptionException("--input and --output are the same topic: records would loop indefinitely");
        var relay = new RelayOptions
        {
            Connection = connection(options),
            InputTopic = options.Required(input),
            OutputTopic = options.Required(output),
            GroupId = options.Required(group),
        };
        var environment = ToolEnvironment.Of(context);
        await FmsTopics.CreateAsync(relay.Connection, [relay.InputTopic, relay.OutputTopic], Partitions, environment, context.Stop);
        context.Out.WriteLine($"{relay.InputTopic} -> {string.Join(" or ", options.ValuesOf(keyword))} -> {relay.OutputTopic}; Ctrl+C stops it.");
        await context.Out.FlushAsync();
        var progress = new RelayProgress();
        await Relays.FilterAsync(relay, options.ValuesOf(keyword), options.Has(ignoreCase), progress, environment, context.Stop);
        context.Out.WriteLine($"{progress.Written} of {progress.Read} records matched.");
        return 0;
    }
}
