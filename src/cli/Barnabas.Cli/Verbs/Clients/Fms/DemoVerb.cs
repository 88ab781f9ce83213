using Barnabas.Cli.Framework;
using Barnabas.Cli.Framework.Arguments;
using Barnabas.Fms.Demo;

namespace Barnabas.Cli.Verbs.Clients.Fms;

/// <summary>barnabas demo: runs a complete system with one command. The only demo is fms, factory monitoring.</summary>
internal sealed class DemoVerb : Verb
{
    public override Task<int> RunAsync(VerbContext context, IReadOnlyList<string> arguments)
    {
        var parser = new ArgumentParser(
            "usage: barnabas demo fms [OPTION...]\nRuns factory monitoring: a node with Kafka Connect, simulated devices, an analyser, a keyword filter "
                + "and a live view. Stores the readings in a database and in Parquet files, and optionally in HDFS, S3 and MongoDB."
        );
        var pipelineOptions = new PipelineOptionSet(parser);
        var sinks = new SinkOptionSet(parser);
        var duration = parser.Value("--for", "Stop after this time. By default, the demo runs until Ctrl+C.", metavar: "SECONDS");
        if (arguments.Count > 0 && arguments[0] is not "fms" && !arguments[0].StartsWith('-'))
            throw new VerbException($"barnabas demo: unknown demo {arguments[0]}; the only demo is fms");
        var isNamed = arguments is ["fms", ..];
        var options = isNamed ? parser.Parse([.. arguments.Skip(1)]) : parser.ParseOrHelp(arguments);
        var limit = options.Has(duration) ? TimeSpan.FromSeconds(FmsRun.Number(options, duration, 1, 1_000_000)) : Timeout.InfiniteTimeSpan;
        return FmsRun.GuardProcessesAsync(context, async stop =>
        {
            await FmsDemo.RunAsync(FmsRun.CreateEnvironment(context), pipelineOptions.Read(options), sinks.Read(options), limit, stop);
            return 0;
        });
    }
}
