using Barnabas.Cli.Framework;
using Barnabas.Configuration;
using Barnabas.Connect.Worker;
using Barnabas.WorkerHost;

namespace Barnabas.Cli.Verbs.Server.Connect;

/// <summary>connect-distributed: runs a worker that stores its connector state in topics.</summary>
internal sealed class ConnectDistributedVerb : Verb
{
    public override Task<int> RunAsync(VerbContext context, IReadOnlyList<string> arguments)
    {
        if (arguments.Count < 1 || arguments.Contains("--help"))
            throw new UsageException("USAGE: connect-distributed [-daemon] connect-distributed.properties\n", 1, toStandardError: true);
        var config = ConnectRunner.ReadConfig(arguments[0], WorkerConfig.Distributed);
        if (arguments.Count > 1)
            context.WriteHint(Hints.ConnectorFilesIgnored(arguments.Skip(1)));
        return ConnectRunner.RunAsync(context, config, arguments[0], []);
    }
}
