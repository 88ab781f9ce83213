using System.Text;
using Barnabas.Connect.Data;
using Barnabas.Connect.Stores;
using Barnabas.Connect.Tasks;

namespace Barnabas.Connect.Tests;

/// <summary>Workers read the same configuration however far the config topic has been compacted.</summary>
public sealed class ConfigCompactionTests
{
    private const string Topic = "configs";
    private const int Seeds = 200;

    private readonly List<(string Key, byte[]? Value, long Offset)> _log = [];
    private ConfigTable _live = new();

    [Fact]
    public void Every_compacted_form_of_a_history_gives_the_same_state()
    {
        for (var seed = 0; seed < Seeds; seed++)
        {
            var random = WriteHistory(seed, isForeign: false);
            for (var form = 0; form < 4; form++)
                Assert.Equal($"seed {seed}: {Describe(_live)}", $"seed {seed}: {Describe(Read(Compact(random)))}");
            Assert.Empty(_live.PlanRepairs());
        }
    }

    [Fact]
    public void Config_topic_repair_makes_all_workers_converge_after_interrupted_or_third_party_writes()
    {
        for (var seed = 0; seed < Seeds; seed++)
        {
            var random = WriteHistory(seed, isForeign: true);
            List<ConfigTable> workers = [_live, Read(Compact(random)), Read(Compact(random))];

            // A worker may lack tasks before the repair, but never has those of a deleted connector.
            foreach (var (name, connector) in workers[1].State.Connectors)
                Assert.True(connector.Tasks.Count == 0 || _live.State.Connectors[name].Tasks.Count > 0, $"seed {seed}: {name} has resurrected tasks");

            var repairs = workers[random.Next(workers.Count)].PlanRepairs();
            var from = _log.Count;
            foreach (var (_, records) in repairs)
                Append(records);
            foreach (var worker in workers.Skip(1))
                Read(_log.Skip(from), worker);
            workers.Add(Read(Compact(random)));
            Assert.All(workers, worker => Assert.Equal($"seed {seed}: {Describe(_live, isExact: false)}", $"seed {seed}: {Describe(worker, isExact: false)}"));
        }
    }

    [Fact]
    public void A_connector_config_record_with_an_unknown_TaskLink_marks_the_task_configs_as_outdated()
    {
        var configs = Configs("same");
        Append(_live.PlanConnector("c", configs, null));
        Append(ConfigTable.PlanTasks("c", [Configs("task")]));
        Append([new ConfigRecord.Connector("c", configs, TaskLink.Unknown)]);
        Assert.Equal((1, null), (_live.State.Connectors["c"].Tasks.Count, _live.State.Connectors["c"].Applied));
    }

    [Fact]
    public void A_new_connector_does_not_inherit_the_target_state_of_a_deleted_one()
    {
        Append([new ConfigRecord.Target("c", TargetState.Stopped)]);
        Append(_live.PlanConnector("c", Configs("new"), null));
        Assert.Equal(TargetState.Started, _live.State.Connectors["c"].Target);
    }

    [Theory]
    [InlineData("connector-c", "\"text\"")]
    [InlineData("target-state-c", """{"state":"7"}""")]
    [InlineData("commit-c", """{"tasks":-1}""")]
    [InlineData("task-c", """{"properties":{}}""")]
    public void An_invalid_record_is_rejected(string key, string value) =>
        Assert.Throws<DataException>(() => ConfigRecordFormat.Read(Topic, key, Encoding.UTF8.GetBytes(value)));

    // With isForeign, the history also has connector records written by Apache Kafka's worker, and task records of leaders that crashed before the commit.
    private Random WriteHistory(int seed, bool isForeign)
    {
        var random = new Random(seed);
        _log.Clear();
        _live = new ConfigTable();
        for (var step = random.Next(5, 30); step > 0; step--)
        {
            var name = random.Next(2) == 0 ? "a" : "a-1";
            var tasks = ConfigTable.PlanTasks(name, [.. Enumerable.Range(0, random.Next(4)).Select(task => Configs($"{step}.{task}"))]);
            var configs = Configs($"{random.Next(2)}");
            Append(
                random.Next(isForeign ? 11 : 8) switch
                {
                    8 or 9 => [new ConfigRecord.Connector(name, configs, TaskLink.Unknown)],
                    _ when !_live.State.Connectors.ContainsKey(name) => _live.PlanConnector(name, configs, random.Next(3) == 0 ? TargetState.Paused : null),
                    0 or 1 => _live.PlanConnector(name, configs, null),
                    2 or 3 => tasks,
                    4 => ConfigTable.PlanRemoval(name),
                    5 => [new ConfigRecord.Commit(name, 0), new ConfigRecord.Target(name, TargetState.Stopped)],
                    6 => [new ConfigRecord.Target(name, TargetState.Started)],
                    7 => [new ConfigRecord.TaskCount(name, _live.State.Connectors[name].Tasks.Count)],
                    _ => tasks[..random.Next(tasks.Count)],
                }
            );
        }

        return random;
    }

    private void Append(List<ConfigRecord> records)
    {
        foreach (var (key, value) in records.Select(record => ConfigRecordFormat.Write(Topic, record)))
        {
            _log.Add((Encoding.UTF8.GetString(key), value, _log.Count));
            Read([_log[^1]], _live);
        }
    }

    // The cleaner keeps the last record of each key below some offset, and removes the tombstones below another.
    private List<(string Key, byte[]? Value, long Offset)> Compact(Random random)
    {
        var cleaned = random.Next(2) == 0 ? _log.Count : random.Next(_log.Count);
        var expired = random.Next(cleaned + 1);
        return _log.FindAll(record =>
            !(record.Value is null && record.Offset < expired) && !_log.Take(cleaned).Any(later => later.Key == record.Key && later.Offset > record.Offset)
        );
    }

    private static ConfigTable Read(IEnumerable<(string Key, byte[]? Value, long Offset)> records, ConfigTable? table = null)
    {
        table ??= new ConfigTable();
        foreach (var (key, value, offset) in records)
            table.Apply(ConfigRecordFormat.Read(Topic, key, value), offset);
        return table;
    }

    private static string Describe(ConfigTable table, bool isExact = true) =>
        string.Join(
            "; ",
            table
                .State.Connectors.Keys.Order()
                .Select(name =>
                {
                    var (connector, state) = (table.State.Connectors[name], table.State);
                    var text =
                        $"{name}={connector.Configs["v"]} {connector.Target} [{string.Join(',', connector.Tasks.Select(task => task["v"]))}] "
                        + $"fenced {state.TaskCountRecords.GetValueOrDefault(name, -1)} {state.PendingFencing.Contains(name)}";
                    return isExact ? $"{text} at {connector.TasksOffset} current {connector.Applied?["v"] == connector.Configs["v"]}" : text;
                })
        );

    private static Dictionary<string, string> Configs(string value) => new() { ["v"] = value };
}
