using System.Net.Security;
using Microsoft.Extensions.Logging;

namespace Barnabas.Transport.Tls;

/// <summary>
/// The TLS configuration of one listener or client. Key and trust stores are reloaded when their files change, so a certificate can be rotated by replacing a
/// file. If a reload fails, the error is logged and the previous stores stay in use. Thread-safe.
/// </summary>
public sealed class TlsContext
{
    private static readonly TimeSpan ReloadCheckInterval = TimeSpan.FromSeconds(1);

    private readonly Lock _lock = new();
    private readonly TimeProvider _time;
    private readonly ILogger _logger;
    private TlsSettings _settings;
    private TlsMaterial _material;
    private long _lastReloadCheck;

    /// <summary>Reads the stores.</summary>
    /// <exception cref="TlsException">A store cannot be read, or a setting is not known.</exception>
    public TlsContext(TlsSettings settings, TimeProvider time, ILogger logger)
    {
        _settings = settings;
        _time = time;
        _logger = logger;
        _material = TlsMaterial.Read(settings, _time);
        _lastReloadCheck = time.GetTimestamp();
        LogWarnings(_material);
    }

    /// <summary>Whether a certificate is configured. A server requires one.</summary>
    public bool HasCertificate => Current().Certificate is not null;

    internal TimeProvider Time => _time;

    internal CertificateValidator Validator => Current().Validator;

    /// <summary>Applies new settings. Existing connections are unaffected.</summary>
    /// <exception cref="TlsException">A store cannot be read; the settings stay as they were.</exception>
    public void Change(TlsSettings settings)
    {
        var material = TlsMaterial.Read(settings, _time);
        lock (_lock)
        {
            _settings = settings;
            _material = material;
        }
        LogWarnings(material);
    }

    /// <summary>Checks that <see cref="Change"/> would succeed and is allowed, without changing anything.</summary>
    /// <exception cref="TlsException">A store cannot be read, or the rules forbid the change.</exception>
    internal void ValidateChange(TlsSettings settings, TlsChangeRules rules)
    {
        TlsMaterial current;
        lock (_lock)
            current = _material;
        rules.Check(current, TlsMaterial.Read(settings, _time));
    }

    /// <summary>Makes a handler use the current stores for its HTTPS connections.</summary>
    public void Configure(SocketsHttpHandler handler)
    {
        ArgumentNullException.ThrowIfNull(handler);
        handler.SslOptions = ClientOptions(null);
        handler.PlaintextStreamFilter = CertificateValidator.CheckRevocationAsync;
    }

    /// <summary>Returns the options for a server's next handshake.</summary>
    /// <exception cref="TlsException">There is no certificate.</exception>
    public SslServerAuthenticationOptions ServerOptions()
    {
        var material = Current();
        var options = new SslServerAuthenticationOptions
        {
            ServerCertificateContext = material.Certificate ?? throw new TlsException("ssl.keystore.location is not set: a TLS listener needs a certificate"),
            EnabledSslProtocols = material.Protocols,
        };
        material.Validator.Configure(options, material.Settings.ClientAuth);
        if (material.Ciphers is { } ciphers)
            options.CipherSuitesPolicy = ciphers;
        return options;
    }

    /// <summary>Returns the options for a client's next handshake.</summary>
    /// <param name="host">The host name that the server's certificate must match; null if the caller sets it.</param>
    public SslClientAuthenticationOptions ClientOptions(string? host)
    {
        var material = Current();
        var options = new SslClientAuthenticationOptions
        {
            TargetHost = host,
            EnabledSslProtocols = material.ClientProtocols,
            ClientCertificateContext = material.Certificate,
        };
        material.Validator.Configure(options, material.Settings.ChecksHostName);
        if (material.Ciphers is { } ciphers)
            options.CipherSuitesPolicy = ciphers;
        return options;
    }

    private TlsMaterial Current()
    {
        lock (_lock)
        {
            if (_time.GetElapsedTime(_lastReloadCheck) < ReloadCheckInterval)
                return _material;
            _lastReloadCheck = _time.GetTimestamp();
            // Take the stamp before reading, so that a partially written file is read again later.
            var stamp = TlsMaterial.StampOf(_settings);
            if (stamp == _material.Stamp)
                return _material;
            try
            {
                _material = TlsMaterial.Read(_settings, _time);
                TlsLogMessages.Reloaded(_logger, _settings.KeyStore.Location ?? "the configuration");
                LogWarnings(_material);
            }
            catch (TlsException e)
            {
                _material = _material with { Stamp = stamp };
                TlsLogMessages.ReloadFailed(_logger, e.Message);
            }
            return _material;
        }
    }

    private void LogWarnings(TlsMaterial material)
    {
        foreach (var warning in material.Warnings)
            TlsLogMessages.SettingWarning(_logger, warning);
    }
}
