using Barnabas.Server.Processes;

namespace Barnabas.Cli.Framework;

/// <summary>Recognizes the commands that run a server, which has data to flush or offsets to commit at shutdown.</summary>
internal static class ServerCommands
{
    public static bool Matches(string[] arguments) =>
        NodeCommand.StartsNode(arguments)
        || arguments is ["connect-standalone" or "connect-distributed" or "connect-mirror-maker" or "kafka-mirror-maker" or "mirror-maker", ..]
        || (arguments is ["kafka-run-class" or "run-class", ..] && Array.Exists(arguments, IsWorkerClass));

    private static bool IsWorkerClass(string argument) => argument.Split('.')[^1] is "ConnectStandalone" or "ConnectDistributed" or "MirrorMaker";
}
