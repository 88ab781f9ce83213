using Barnabas.Cli.Framework;
using Barnabas.Cli.Framework.Arguments;
using Barnabas.Fms.Machinery;
using Barnabas.Fms.Watching;

namespace Barnabas.Cli.Verbs.Clients.Fms;

/// <summary>barnabas fms watch.</summary>
internal sealed class WatchCommand : Verb
{
    public override async Task<int> RunAsync(VerbContext context, IReadOnlyList<string> arguments)
    {
        var parser = new ArgumentParser(
            "usage: barnabas fms watch [OPTION...]\nDisplays the analyser's output topic, as a table on a terminal or as lines otherwise."
        );
        var connection = FmsRun.Connection(parser);
        var topic = parser.Value("--topic", "The output topic of the analyser or the filter.", defaultValue: FmsTopics.SensorAlerts);
        var fromBeginning = parser.Flag("--from-beginning", "Also show existing records.");
        var options = parser.Parse(arguments);
        await new AlertWatch(
            connection(options),
            options.Required(topic),
            options.Has(fromBeginning),
            ToolEnvironment.Of(context),
            context.Out,
            context.IsTerminal
        ).RunAsync(context.Stop);
        return 0;
    }
}
