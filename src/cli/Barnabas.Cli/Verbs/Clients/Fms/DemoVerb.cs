using Barnabas.Cli.Framework;
using Barnabas.Cli.Framework.Options;
using Barnabas.Fms.Demo;

namespace Barnabas.Cli.Verbs.Clients.Fms;

/// <summary>barnabas demo: runs a complete system with one command. The only demo is fms, factory monitoring.</summary>
internal sealed class DemoVerb : Verb
{
    public override Task<int> RunAsync(VerbContext context, IReadOnlyList<string> arguments)
    {
        var parser = new OptionParser(
            "usage: barnabas demo fms [OPTION...]\nRuns factory monitoring: a node with Kafka Connect, simulated devices, an analyser, a keyword filter "
                + "and a live view. Stores the readings in a database and in Parquet files, and optionally in HDFS, S3 and MongoDB."
        );
        var pipelineOptions = new PipelineOptionSet(parser);
        var sinks = new SinkOptionSet(parser);
        var duration = parser.Value("for", "Integer: seconds", "Stop after this time. By default, the demo runs until Ctrl+C.");
        if (arguments.Count > 0 && arguments[0] is not "fms" && !arguments[0].StartsWith('-'))
            throw new VerbException($"barnabas demo: unknown demo {arguments[0]}; the only demo is fms");
        var isNamed = arguments is ["fms", ..];
        if (parser.ParseOrPrint(context, isNamed ? [.. arguments.Skip(1)] : arguments, needsArguments: !isNamed) is not { } options)
            return Task.FromResult(0);
        var limit = options.Has(duration) ? TimeSpan.FromSeconds(FmsRun.Number(options, duration, 1, 1_000_000)) : Timeout.InfiniteTimeSpan;
        return FmsRun.GuardProcessesAsync(context, async stop =>
        {
            await FmsDemo.RunAsync(FmsRun.CreateEnvironment(context), pipelineOptions.Read(options), sinks.Read(options), limit, stop);
            return 0;
        });
    }
}
