using System.Collections.ObjectModel;
using Barnabas.Transport.Sasl.OAuth;

namespace Barnabas.SchemaRegistry;

/// <summary>Options for a <see cref="SchemaRegistryClient"/>. Immutable; use <c>with</c> to create a modified copy.</summary>
public sealed record SchemaRegistryOptions
{
    /// <summary>
    /// <c>schema.registry.url</c>: a comma-separated list of registry URLs, tried in order. Credentials in a URL (<c>https://user:password@host</c>) are sent
    /// as basic authentication.
    /// </summary>
    public required string Url { get; init; }

    /// <summary>The credentials, or null to use those in <see cref="Url"/>, if any.</summary>
    public RegistryCredentials? Credentials { get; init; }

    /// <summary><c>schema.registry.request.timeout.ms</c>: the timeout of a request to one URL.</summary>
    public TimeSpan RequestTimeout { get; init; } = TimeSpan.FromSeconds(30);

    /// <summary>
    /// <c>schema.registry.max.retries</c>: the number of times to retry all URLs if none responds. A retry waits for a <c>Retry-After</c> of up to a minute.
    /// </summary>
    public int MaxRetries { get; init; } = 3;

    /// <summary><c>schema.registry.max.cached.schemas</c>: the maximum number of entries per cache. A full cache is cleared.</summary>
    public int MaxCachedSchemas { get; init; } = 1000;

    /// <summary>An HTTP handler for custom certificates, a proxy or tests, or null for the default. The client does not dispose it.</summary>
    public HttpMessageHandler? Handler { get; init; }

    /// <summary>The clock for timeouts and backoffs.</summary>
    public TimeProvider Time { get; init; } = TimeProvider.System;

    /// <summary>Configures the default handler, which the client owns.</summary>
    internal Action<SocketsHttpHandler>? ConfigureHandler { get; init; }

    /// <summary><c>bearer.auth.issuer.endpoint.url</c>: the source of OAuth tokens. It takes precedence over <see cref="Credentials"/>.</summary>
    public TokenEndpointOptions? TokenEndpoint { get; init; }

    /// <summary>Additional headers for every request, such as Confluent Cloud's <c>target-sr-cluster</c> and <c>Confluent-Identity-Pool-Id</c>.</summary>
    public IReadOnlyDictionary<string, string> Headers { get; init; } = ReadOnlyDictionary<string, string>.Empty;

    /// <summary>Returns only the type name, because <see cref="Url"/> may contain a password.</summary>
    public override string ToString() => nameof(SchemaRegistryOptions);
}
