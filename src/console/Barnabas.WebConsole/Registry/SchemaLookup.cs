using System.Collections.Concurrent;
using System.Net;
using Barnabas.SchemaRegistry;
using Barnabas.Schemas;

namespace Barnabas.WebConsole.Registry;

/// <summary>A schema, or the reason why it is missing.</summary>
/// <param name="Schema">The schema.</param>
/// <param name="Error">The reason.</param>
/// <param name="IsUnavailable">Whether the registry failed, so that the ID may well be valid.</param>
internal sealed record LookupResult(ResolvedSchema? Schema, string? Error, bool IsUnavailable);

/// <summary>Finds the schemas of records for all sessions. After the registry fails to respond, lookups fail immediately for a while. Thread-safe.</summary>
internal sealed class SchemaLookup(SchemaRegistryClient client)
{
    public const string NotConfigured = "The console has no schema registry. Start it with --schema-registry.";

    private const int MaxCached = 256;

    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(3);
    private static readonly TimeSpan Backoff = TimeSpan.FromSeconds(10);

    private readonly ConcurrentDictionary<(SchemaId Id, string Subject), LookupResult> _schemas = new();
    private volatile Outage? _outage;

    public RegistryCodec Codec { get; } = new(client);

    public LookupResult? FindCached(SchemaId id, string subject) => _schemas.GetValueOrDefault((id, subject));

    public async Task<LookupResult> FetchAsync(SchemaId id, string subject, TimeProvider time, CancellationToken stop)
    {
        if (_outage is { } outage && time.GetElapsedTime(outage.Began) < Backoff)
            return outage.Result;
        using var timeout = new CancellationTokenSource(Timeout, time);
        using var either = CancellationTokenSource.CreateLinkedTokenSource(stop, timeout.Token);
        try
        {
            // The request outlives the timeout and is cached, so a later search gets the schemas of a slow registry.
            var schema = await Codec.GetAsync(id, subject, either.Token);
            if (_schemas.Count >= MaxCached)
                _schemas.Clear();
            return _schemas[(id, subject)] = new(schema, null, false);
        }
        catch (InvalidSchemaException error)
        {
            return new(null, $"Schema {id} is invalid: {error.Message}", true);
        }
        catch (SchemaRegistryException error) when (error.Status is not null)
        {
            return new(null, error.Message, error.Status != HttpStatusCode.NotFound);
        }
        catch (Exception error) when (error is SchemaRegistryException or OperationCanceledException && !stop.IsCancellationRequested)
        {
            var reason = error is SchemaRegistryException ? error.Message : $"The schema registry did not respond within {Timeout.TotalSeconds:0} s.";
            return (_outage = new(time.GetTimestamp(), new(null, reason, true))).Result;
        }
    }

    private sealed record Outage(long Began, LookupResult Result);
}
