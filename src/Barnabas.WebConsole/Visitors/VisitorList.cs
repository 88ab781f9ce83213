using System.Security.Cryptography;
using Barnabas.Client;
using Barnabas.Configuration.Security;
using Barnabas.Protocol;
using Barnabas.WebConsole.Contracts;

namespace Barnabas.WebConsole.Visitors;

/// <summary>
/// Who looks at the console. Where its own properties have a user, or the cluster wants none, all visitors look as that one; otherwise each signs in with a
/// Kafka user and is known by a cookie from then on. Safe from any thread.
/// </summary>
internal sealed class VisitorList : IAsyncDisposable
{
    private const int Most = 200;
    private const int TokenBytes = 32;

    private static readonly TimeSpan Idle = TimeSpan.FromHours(8);
    private static readonly string[] Mechanisms = ["SCRAM-SHA-512", "SCRAM-SHA-256", "PLAIN"];

    private readonly IReadOnlyDictionary<string, string> _properties;
    private readonly ClientEnvironment _environment;
    private readonly Visitor? _all;
    private readonly Lock _gate = new();
    private readonly Dictionary<string, (Visitor Visitor, long LastSeen)> _known = new(StringComparer.Ordinal);

    /// <param name="properties">Kafka's properties of a client.</param>
    /// <param name="environment">How the cluster is reached; the clock and the log.</param>
    /// <exception cref="Configuration.ConfigException">A property is invalid.</exception>
    public VisitorList(IReadOnlyDictionary<string, string> properties, ClientEnvironment environment)
    {
        (_properties, _environment) = (properties, environment);
        NeedsLogin = properties.GetValueOrDefault("security.protocol", "").StartsWith("SASL_", StringComparison.OrdinalIgnoreCase)
            && !properties.ContainsKey("sasl.jaas.config")
            && (!properties.TryGetValue("sasl.mechanism", out var mechanism) || Mechanisms.Contains(mechanism, StringComparer.OrdinalIgnoreCase));
        if (!NeedsLogin) _all = new Visitor(null, properties, environment);
    }

    public bool NeedsLogin { get; }

    /// <summary>The visitor that a cookie stands for; null where somebody has to sign in first.</summary>
    public Visitor? Find(string? token)
    {
        if (_all is not null) return _all;
        lock (_gate)
        {
            if (token is null || !_known.TryGetValue(token, out var known)) return null;
            _known[token] = (known.Visitor, _environment.Time.GetTimestamp());
            return known.Visitor;
        }
    }

    /// <summary>Lets a user in who is known to the cluster.</summary>
    /// <returns>What the visitor is known by from then on; null where user or password is wrong.</returns>
    /// <exception cref="KafkaException">The cluster does not answer.</exception>
    public async Task<string?> LogInAsync(Login login, CancellationToken stop)
    {
        await ForgetIdleAsync();
        foreach (var mechanism in _properties.TryGetValue("sasl.mechanism", out var only) ? [only] : Mechanisms)
        {
            var entry = new JaasEntry(LoginModules.ModuleOf(mechanism), new Dictionary<string, string>
            {
                ["username"] = login.User,
                ["password"] = login.Password,
            });
            var visitor = new Visitor(
                login.User, new Dictionary<string, string>(_properties) { ["sasl.mechanism"] = mechanism, ["sasl.jaas.config"] = LoginModules.ToText(entry) },
                _environment);
            try
            {
                await visitor.Admin.DescribeClusterAsync(cancellationToken: stop);
            }
            catch (KafkaException error) when (error.ErrorCode is ErrorCode.SaslAuthenticationFailed or ErrorCode.UnsupportedSaslMechanism)
            {
                // Another way may be the one that this user has a password for.
                await visitor.DisposeAsync();
                continue;
            }
            catch
            {
                await visitor.DisposeAsync();
                throw;
            }
            var token = Convert.ToHexString(RandomNumberGenerator.GetBytes(TokenBytes));
            lock (_gate) _known[token] = (visitor, _environment.Time.GetTimestamp());
            return token;
        }
        return null;
    }

    public async Task LogOutAsync(string token)
    {
        (Visitor Visitor, long LastSeen) known;
        lock (_gate)
        {
            if (!_known.Remove(token, out known)) return;
        }
        await known.Visitor.DisposeAsync();
    }

    public async ValueTask DisposeAsync()
    {
        if (_all is not null) await _all.DisposeAsync();
        foreach (var (visitor, _) in _known.Values) await visitor.DisposeAsync();
    }

    // And of too many the one who has not been seen for longest.
    private async Task ForgetIdleAsync()
    {
        List<string> gone;
        lock (_gate)
        {
            gone = [.. _known.Where(one => _environment.Time.GetElapsedTime(one.Value.LastSeen) > Idle).Select(one => one.Key)];
            if (_known.Count - gone.Count >= Most) gone.Add(_known.MinBy(one => one.Value.LastSeen).Key);
        }
        foreach (var token in gone) await LogOutAsync(token);
    }
}
