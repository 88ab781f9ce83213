using Barnabas.Trogdor.Specs;

namespace Barnabas.Trogdor.Workloads;

/// <summary>ProcessStopFaultSpec: suspends the matching Java and Barnabas processes for the duration of the task.</summary>
internal sealed class ProcessStopFault : Workload
{
    private readonly string _name;

    public ProcessStopFault(FieldReader spec)
    {
        Nodes = spec.Texts("nodeNames");
        _name = spec.Text("javaProcessName");
        spec.Require(_name.Trim().Length > 0, "javaProcessName is required, because an empty name would match every process");
    }

    public override async Task RunAsync(WorkerContext context, CancellationToken stop)
    {
        Report($"stopping {_name}");
        var processes = ProcessFinder.Find(_name);
        if (processes.Count == 0)
            throw new InvalidOperationException($"No Java or Barnabas process matches {_name}.");
        using (context.Processes.Suspend(processes))
        {
            Report($"stopped {_name}");
            await Task.Delay(Timeout.InfiniteTimeSpan, context.Time, stop).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }

        Report($"resumed {_name}");
    }
}
