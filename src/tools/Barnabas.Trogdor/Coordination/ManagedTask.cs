using System.Text.Json.Nodes;
using Barnabas.Trogdor.Specs;

namespace Barnabas.Trogdor.Coordination;

internal enum TaskState
{
    Pending,
    Running,
    Stopping,
    Done,
}

/// <summary>A row of the <see cref="TaskTable"/>, which alone modifies it.</summary>
/// <param name="id">The task ID.</param>
/// <param name="submitted">The spec as it was submitted, for detecting repeated requests.</param>
/// <param name="nodes">The nodes that run the task.</param>
/// <param name="nowMs">The creation time, in Unix epoch milliseconds.</param>
internal sealed class ManagedTask(string id, TaskSpec submitted, IReadOnlyList<string> nodes, long nowMs)
{
    public string Id => id;

    public TaskSpec Submitted => submitted;

    public TaskSpec Spec { get; } = submitted.StartingNoEarlierThan(nowMs);

    public IReadOnlyList<string> Nodes => nodes;

    public List<ManagedWorker> Workers { get; } = [];

    public TaskState State { get; set; }

    public string StateName => State.ToString().ToUpperInvariant();

    public long StartedMs { get; set; } = -1;

    public long DoneMs { get; set; } = -1;

    /// <summary>The time at which the task began to stop, if it has.</summary>
    public long StoppingMs { get; set; } = long.MaxValue;

    public bool IsCancelled { get; set; }

    /// <summary>The first error of any worker, or an empty string.</summary>
    public string Error { get; set; } = "";

    public JsonObject ToJson()
    {
        var json = new JsonObject { ["state"] = StateName, ["spec"] = Spec.ToJson() };
        if (State != TaskState.Pending)
            json["startedMs"] = StartedMs;
        if (State == TaskState.Done)
        {
            json["doneMs"] = DoneMs;
            if (Error.Length > 0)
                json["error"] = Error;
            json["cancelled"] = IsCancelled;
        }

        json["status"] =
            State == TaskState.Pending ? null
            : Workers is [var only] ? only.Status?.DeepClone()
            : new JsonObject(Workers.Select(worker => KeyValuePair.Create(worker.Node, worker.Status?.DeepClone())));
        return json;
    }
}

/// <summary>The coordinator's view of a task's worker on one node.</summary>
internal sealed class ManagedWorker(long id, string node)
{
    public long Id => id;

    public string Node => node;

    /// <summary>Whether the agent may have received the worker.</summary>
    public bool IsSent { get; set; }

    public bool IsDone { get; set; }

    public JsonNode? Status { get; set; } = "receiving";
}
