using Barnabas.ObjectStores;
using Barnabas.Storage.Tiered;

namespace Barnabas.Tiering;

/// <summary>
/// Detects the progress of a replica's uploads from the store's reads of the segment. A retry progresses only beyond the position at which the earlier
/// attempts have failed, so that repeated failures are a stall. One upload runs at a time, and any thread may read the properties.
/// </summary>
/// <param name="onProgress">Called for each step.</param>
internal sealed class UploadProgress(Action onProgress)
{
    private long _furthest;
    private volatile int _steps;
    private volatile bool _isQueued;

    /// <summary>A number that changes whenever an upload progresses or finishes.</summary>
    public int Steps => _steps;

    /// <summary>Whether the upload waits for the quota or for other uploads.</summary>
    public bool IsQueued
    {
        get => _isQueued;
        set => _isQueued = value;
    }

    /// <summary>Begins an attempt to upload a segment.</summary>
    public SegmentUpload Observe(SegmentUpload upload)
    {
        var failedAt = _furthest;
        return upload with { OpenLog = () => new ObservedContent(upload.OpenLog(), OnRead, isQueued => IsQueued = isQueued) };

        void OnRead(long position)
        {
            _furthest = Math.Max(_furthest, position);
            if (position > failedAt)
                Step();
        }
    }

    public void OnFinished()
    {
        _furthest = 0;
        Step();
    }

    private void Step()
    {
        _steps++;
        onProgress();
    }
}
