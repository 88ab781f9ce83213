using Barnabas.Protocol.Threading;

namespace Barnabas.Coordination.Runtime;

/// <summary>
/// An undo log for the changes since the last successful write. The runtime clears it when a write succeeds and unwinds it when one fails. Not thread-safe;
/// owned by the shard's context.
/// </summary>
public sealed class RollbackLog
{
    private readonly List<Action> _undo = [];
    private int _checkpoint;

    /// <summary>Whether undo actions are recorded. False during loading, which is never rolled back.</summary>
    public bool IsRecording { get; set; } = true;

    /// <summary>The number of recorded undo actions.</summary>
    public int Count => _undo.Count;

    /// <summary>Records the undo action for a change. Call it before the change, because it can fail for lack of memory.</summary>
    public void Add(Action undo)
    {
        if (IsRecording)
            _undo.Add(undo);
    }

    /// <summary>Reverts all recorded changes in reverse order.</summary>
    public void Unwind()
    {
        _checkpoint = 0;
        UnwindToCheckpoint();
    }

    /// <summary>Discards the undo actions after the changes are written.</summary>
    public void Clear()
    {
        _undo.Clear();
        _checkpoint = 0;
    }

    /// <summary>
    /// Marks the current position in the undo log. Changes before this checkpoint belong to the open batch, and later changes belong to the next operation.
    /// </summary>
    internal void Checkpoint() => _checkpoint = _undo.Count;

    /// <summary>Reverts the changes since the checkpoint, because their operation failed before its records entered the batch.</summary>
    internal void UnwindToCheckpoint()
    {
        while (_undo.Count > _checkpoint)
        {
            var undo = _undo[^1];
            _undo.RemoveAt(_undo.Count - 1);
            FailurePoint.Reach("coordinator.rollback");
            undo();
        }
    }

    /// <summary>Makes the changes before the checkpoint permanent, because their batch was appended.</summary>
    internal void ClearToCheckpoint()
    {
        _undo.RemoveRange(0, _checkpoint);
        _checkpoint = 0;
    }
}
