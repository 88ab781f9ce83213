using System.Globalization;
using Barnabas.Cli.Framework;
using Barnabas.Server;

namespace Barnabas.Cli.Verbs.Server;

/// <summary>barnabas stop: stops all nodes, or those with the given <c>start --nodes</c> directory names, and waits for them to exit.</summary>
internal sealed class StopVerb : Verb
{
    private static readonly TimeSpan StopTimeout = TimeSpan.FromMinutes(2);
    private static readonly TimeSpan PollInterval = TimeSpan.FromMilliseconds(20);

    public override async Task<int> RunAsync(VerbContext context, IReadOnlyList<string> arguments)
    {
        if (arguments.FirstOrDefault(argument => argument.StartsWith('-')) is { } option)
            throw option == "--help"
                ? new UsageException(
                    "USAGE: barnabas stop [s1 s2 ...]    Stops the named nodes, or all nodes of this installation.\n",
                    0,
                    toStandardError: false
                )
                : new VerbException($"{option} is not a recognized option");
        var running = RunningNodes.Find(context);
        var names = string.Join(", ", running.Select(node => node.Name).OfType<string>());
        foreach (var name in arguments)
        {
            if (!running.Exists(node => node.Name == name))
                throw new VerbException($"Node {name} is not running{(names.Length > 0 ? $"; running nodes: {names}" : "")}");
        }
        var selected = arguments.Count == 0 ? running : running.FindAll(node => arguments.Contains(node.Name!));
        if (selected.Count == 0)
            throw new VerbException("No nodes are running");
        var stopping = RunningNodes.Stop(selected, context.Error);
        await WaitForExitAsync(context, stopping);
        return arguments.All(name => stopping.Exists(node => node.Name == name)) ? 0 : 1;
    }

    /// <summary>Waits for the processes to exit, so that a restart finds the ports and directories free.</summary>
    public static async Task WaitForExitAsync(VerbContext context, List<RunningNode> stopping)
    {
        var startedAt = context.Time.GetTimestamp();
        while (stopping.Find(node => node.IsRunning) is { } slow)
        {
            if (context.Time.GetElapsedTime(startedAt) > StopTimeout)
                throw new VerbException(
                    $"{slow.Name ?? "The node"} (process {slow.ProcessId.ToString(CultureInfo.InvariantCulture)}) did not stop within "
                        + $"{StopTimeout.TotalSeconds:0} s; see its log for details"
                );
            await Task.Delay(PollInterval, context.Time, context.Stop);
        }
    }
}
