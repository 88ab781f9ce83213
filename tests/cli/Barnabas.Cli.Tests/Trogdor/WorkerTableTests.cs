using System.Net;
using Barnabas.Cli.Verbs.Diagnostics.Trogdor;
using Barnabas.Cli.Verbs.Diagnostics.Trogdor.Agents;
using Barnabas.Trogdor;
using Barnabas.Trogdor.Agents;

namespace Barnabas.Cli.Tests.Trogdor;

public sealed class WorkerTableTests
{
    private readonly WorkerTable _table = new();

    [Fact]
    public void A_worker_is_cancelled_once_and_a_destroyed_one_remains_until_it_has_stopped()
    {
        Create(1);
        Assert.Empty(_table.Expired(4999));
        Assert.Equal([1], _table.Expired(5000));

        Assert.True(_table.Stop(1, destroy: false));
        Assert.False(_table.Stop(1, destroy: true));
        Assert.Equal("STOPPING", (string?)_table.ToJson(_ => null)["1"]!["state"]);
        _table.Complete(1, null, "", 5001);
        Assert.Empty(_table.ToJson(_ => null));
    }

    [Fact]
    public void Create_is_idempotent_and_rejects_conflicts_and_expired_specs()
    {
        Create(1);

        Assert.Null(Create(1));
        Assert.Equal(HttpStatusCode.Conflict, Assert.Throws<TrogdorException>(() => _table.Create(1, "other", TaskTableTests.Spec(), 0, null, 0)).Status);
        Assert.Equal("worker expired", Create(2, nowMs: 5000)!.Error);
    }

    [Fact]
    public void Workers_beyond_the_limits_fail_and_only_done_workers_are_evicted()
    {
        Assert.Equal(WorkerState.Running, Create(0, TrogdorLimits.Clients)!.State);
        Assert.Contains("clients", Create(-1, clients: 1)!.Error, StringComparison.Ordinal);

        var workers = Enumerable.Range(1, TrogdorLimits.RetainedWorkers + 10).Select(id => Create(id, nowMs: id)!).ToList();

        Assert.Equal(TrogdorLimits.ActiveWorkers - 1, workers.Count(worker => worker.State == WorkerState.Running));
        Assert.Equal(TrogdorLimits.RetainedWorkers, _table.ToJson(_ => null).Count);
        Assert.Equal(TrogdorLimits.ActiveWorkers, _table.Expired(5000).Count);
    }

    private Worker? Create(long id, int clients = 0, long nowMs = 0) => _table.Create(id, "t", TaskTableTests.Spec(), clients, null, nowMs);
}
