using Barnabas.Metadata.Image;
using Barnabas.Protocol;

namespace Barnabas.Metadata.Controller;

/// <summary>
/// The latest <see cref="LogReport"/> of each replica of the offline partitions. Reports are not in the metadata log, so brokers repeat them to a new active
/// controller. Accessed only on the controller thread.
/// </summary>
internal sealed class LogReports(ControllerState state)
{
    private readonly Dictionary<(Uuid TopicId, int Index), List<LogReport>> _reports = [];

    internal void Add(Uuid topicId, int index, LogReport report)
    {
        var others = _reports.GetValueOrDefault((topicId, index), []).Where(other => other.BrokerId != report.BrokerId);
        _reports[(topicId, index)] = [.. others, report];
    }

    /// <summary>Returns the reports from the partition's current leader epoch whose brokers are unfenced and have not restarted since.</summary>
    internal IReadOnlyList<LogReport> Find(Uuid topicId, int index, PartitionRegistration partition) =>
        !partition.HasLeader && _reports.TryGetValue((topicId, index), out var reports) ? CurrentOf(reports, partition.LeaderEpoch) : Array.Empty<LogReport>();

    /// <summary>Removes the reports of partitions that have a leader or have been deleted.</summary>
    internal void RemoveObsolete()
    {
        foreach (var (topicId, index) in _reports.Keys)
        {
            if (state.Image.Topics.Find(topicId)?.Partition(index) is not { HasLeader: false })
                _reports.Remove((topicId, index));
        }
    }

    internal void Clear() => _reports.Clear();

    private LogReport[] CurrentOf(List<LogReport> reports, int leaderEpoch) =>
        [.. reports.Where(report => report.LeaderEpoch == leaderEpoch && state.Image.Cluster.AliveBroker(report.BrokerId)?.Epoch == report.BrokerEpoch)];
}
