namespace Barnabas.Connect.Tasks;

/// <summary>The state of a connector or task.</summary>
public enum RunState
{
    /// <summary>Not assigned to a worker.</summary>
    Unassigned,

    /// <summary>Running on a worker.</summary>
    Running,

    /// <summary>Paused by a user.</summary>
    Paused,

    /// <summary>Failed with an error.</summary>
    Failed,

    /// <summary>Being restarted.</summary>
    Restarting,

    /// <summary>Stopped by a user.</summary>
    Stopped,

    /// <summary>Deleted.</summary>
    Destroyed,
}
