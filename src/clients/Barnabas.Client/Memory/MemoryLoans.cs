namespace Barnabas.Client.Memory;

/// <summary>
/// Lets tasks take turns at exceeding their shares, because one record or decompressed batch can be larger than a share. A loan that keeps another task
/// waiting ends after <see cref="Term"/>, so that a blocked task cannot starve the others. Thread-safe.
/// </summary>
internal sealed class MemoryLoans(MemoryBudget budget)
{
    public static readonly TimeSpan Term = TimeSpan.FromSeconds(2);

    private readonly Lock _gate = new();
    private readonly Dictionary<MemoryShare, (long Bytes, long LentAt)> _loans = [];
    private readonly List<(MemoryShare Share, long Bytes, bool IsLarge)> _requests = [];
    private long _lentBytes;

    /// <summary>Returns whether the share has a loan. If not, it is queued, and must call again periodically to end overdue loans.</summary>
    /// <param name="share">The share.</param>
    /// <param name="bytes">The size of the loan.</param>
    /// <param name="isLarge">Whether the task expects to keep the loan. Such tasks leave half of the memory to those that only need it briefly.</param>
    public bool TryBorrow(MemoryShare share, long bytes, bool isLarge)
    {
        List<MemoryShare> overdue;
        lock (_gate)
        {
            if (_loans.ContainsKey(share))
                return true;
            if (IndexOfRequest(share) < 0)
                _requests.Add((share, bytes, isLarge));
        }

        if (Grant(share))
            return true;
        lock (_gate)
            overdue = FindOverdue();
        foreach (var other in overdue)
        {
            other.Borrower?.Shrink();
            Repay(other);
        }

        return Grant(share);
    }

    /// <summary>Sets a loan to the memory that is in use, without renewing its term.</summary>
    public void Resize(MemoryShare share, long bytes)
    {
        lock (_gate)
        {
            var (lent, lentAt) = _loans.TryGetValue(share, out var loan) ? loan : (0, share.Time.GetTimestamp());
            _loans[share] = (bytes, lentAt);
            _lentBytes += bytes - lent;
        }

        Grant(share);
    }

    /// <summary>Ends a share's loan, or withdraws its request.</summary>
    public void Repay(MemoryShare share)
    {
        lock (_gate)
        {
            if (_loans.Remove(share, out var loan))
                _lentBytes -= loan.Bytes;
            else if (IndexOfRequest(share) is >= 0 and var index)
                _requests.RemoveAt(index);
        }

        Grant(share);
    }

    // Returns whether the caller has a loan, and notifies the others.
    private bool Grant(MemoryShare caller)
    {
        List<MemoryShare>? granted = null;
        bool isLent;
        lock (_gate)
        {
            for (var i = 0; i < _requests.Count; i++)
            {
                var (share, bytes, isLarge) = _requests[i];
                if (_lentBytes >= budget.Bytes / (isLarge ? 4 : 2))
                    continue;
                _requests.RemoveAt(i--);
                _lentBytes += bytes;
                _loans.Add(share, (bytes, share.Time.GetTimestamp()));
                if (share != caller)
                    (granted ??= []).Add(share);
            }

            isLent = _loans.ContainsKey(caller);
        }

        granted?.ForEach(static share => share.Borrower?.OnLent());
        return isLent;
    }

    private List<MemoryShare> FindOverdue() => [.. _loans.Where(loan => loan.Key.Time.GetElapsedTime(loan.Value.LentAt) >= Term).Select(loan => loan.Key)];

    private int IndexOfRequest(MemoryShare share)
    {
        var index = _requests.Count - 1;
        while (index >= 0 && _requests[index].Share != share)
            index--;
        return index;
    }
}
