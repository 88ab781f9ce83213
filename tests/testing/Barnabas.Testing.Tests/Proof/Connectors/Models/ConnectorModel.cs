using System.Text.Json;
using Barnabas.Client;
using Barnabas.Testing.Tests.Proof.Operations;

namespace Barnabas.Testing.Tests.Proof.Connectors;

internal enum Target
{
    Deleted,
    Running,
    Paused,
    Stopped,
}

/// <summary>A connector as its operator wants it, the instances that actually ran, and the external system, which outlives the workers.</summary>
internal abstract class ConnectorModel
{
    internal const int MaxTasks = 3;

    private readonly List<PluginInstance> _instances = [];
    private readonly List<PluginInstance> _blocked = [];
    private readonly bool _hasSlowConverter;
    private long _lastBlockEnd = -1;

    protected ConnectorModel(ConnectTrial trial, string name)
    {
        (Trial, Name) = (trial, name);
        Misbehavior = new Misbehavior(trial.World.NewRandom());
        TaskCount = Random.Next(1, MaxTasks + 1);
        RestartsFailedTasks = !Random.OneIn(4);
        _hasSlowConverter = Random.OneIn(2);
    }

    internal string Name { get; }

    internal string Topic => $"{Name}-topic";

    internal Misbehavior Misbehavior { get; }

    internal bool RestartsFailedTasks { get; }

    internal Target Target { get; set; } = Target.Deleted;

    internal int Revision { get; set; }

    internal int TaskCount { get; set; }

    /// <summary>The version of the external system's layout.</summary>
    internal int Layout { get; private set; }

    /// <summary>Whether a change failed ambiguously, so that it may still take effect after later changes.</summary>
    internal bool HasAmbiguousChange { get; set; }

    internal IReadOnlyList<PluginInstance> Instances => _instances;

    internal IEnumerable<PluginInstance> Alive => _instances.Where(instance => instance.IsAlive);

    protected ConnectTrial Trial { get; }

    protected Random Random => Trial.Random;

    internal virtual Dictionary<string, string> Config()
    {
        var config = new Dictionary<string, string>
        {
            ["revision"] = $"{Revision}",
            ["tasks.max"] = $"{TaskCount}",
            ["task.restart.enable"] = RestartsFailedTasks ? "true" : "false",
            ["task.restart.backoff.ms"] = "500",
            ["task.restart.backoff.max.ms"] = "2000",
        };
        if (_hasSlowConverter)
            config["value.converter"] = nameof(SlowConverter);
        return config;
    }

    /// <summary>Changes the external system, which the running connector instances notice.</summary>
    internal void ChangeLayout()
    {
        Trial.World.LogEvent(Name, $"layout changes to {++Layout}");
        foreach (var instance in Alive)
            if (instance.RequestTaskReconfiguration is { } request)
                instance.Host.Process.Do(request);
    }

    internal void Add(PluginInstance instance)
    {
        if (instance.TaskNumber is not null && !Trial.WasRecentlyDisturbed(instance.Host.Worker))
        {
            var conflicting = Alive.FirstOrDefault(other =>
                other.TaskNumber is not null
                && (other.TaskNumber == instance.TaskNumber || other.Configuration != instance.Configuration)
                && !other.IsOverdue
                && !Trial.WasRecentlyDisturbed(other.Host.Worker)
            );
            Trial.Hold(Invariant.TasksNeverOverlap, conflicting is null, $"{instance} started while {conflicting} was running");
        }
        _instances.Add(instance);
    }

    internal void BeginBlock(PluginInstance instance) => _blocked.Add(instance);

    internal void EndBlock(PluginInstance instance)
    {
        _blocked.Remove(instance);
        _lastBlockEnd = Trial.World.Now;
    }

    internal bool WasBlockedSince(long time) => _lastBlockEnd >= time || _blocked.Exists(instance => instance.IsAlive);

    /// <summary>Reads the committed offsets through the REST API and checks them.</summary>
    /// <returns>Null if they are at the end of the input; otherwise a description of what is missing.</returns>
    internal abstract Task<string?> CheckOffsetsAsync(RestClient rest);

    /// <summary>Alters or resets the offsets. The connector should be stopped.</summary>
    internal abstract Task ChangeOffsetsAsync(RestClient rest, bool resets);

    /// <summary>Checks the output at the end of the run.</summary>
    internal virtual Task CheckOutputAsync(ClientEnvironment environment) => Task.CompletedTask;

    /// <summary>Sends an offset change; null resets all offsets.</summary>
    /// <returns>Whether the change was acknowledged and no other change can overtake it.</returns>
    protected async Task<bool> SendOffsetsAsync(RestClient rest, IEnumerable<object>? offsets)
    {
        var response = await rest.CallAsync(this, offsets is null ? "DELETE" : "PATCH", "/offsets", offsets is null ? null : new { offsets });
        HasAmbiguousChange |= response.IsAmbiguous;
        if (response.IsSuccess)
            Trial.Count("offset change");
        return response.IsSuccess && !HasAmbiguousChange;
    }

    /// <summary>The offsets in a response of <c>GET /offsets</c>, by partition number.</summary>
    protected static Dictionary<int, JsonElement> OffsetsIn(RestResponse response, string partitionKey) =>
        response
            .Json.GetProperty("offsets")
            .EnumerateArray()
            .Where(entry => entry.GetProperty("offset").ValueKind != JsonValueKind.Null)
            .ToDictionary(entry => entry.GetProperty("partition").GetProperty(partitionKey).GetInt32(), entry => entry.GetProperty("offset"));
}
