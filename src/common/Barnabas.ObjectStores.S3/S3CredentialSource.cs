using System.Diagnostics.CodeAnalysis;
using Amazon.Runtime;
using Amazon.Runtime.CredentialManagement;
using Amazon.Runtime.Credentials;
using Amazon.SecurityToken;

namespace Barnabas.ObjectStores.S3;

/// <summary>
/// The credentials of an <see cref="S3Store"/>. The SDK's providers block on files, processes and the network, so they run on a dedicated thread, and the
/// client signs with their latest result. Thread-safe.
/// </summary>
internal sealed class S3CredentialSource : AWSCredentials
{
    private static readonly TimeSpan MaxAge = TimeSpan.FromSeconds(10);

    // Outside EC2, the default chain can wait half a minute for the instance metadata service. A broker's startup check waits 10 seconds.
    private static readonly TimeSpan LookupTimeout = TimeSpan.FromSeconds(8);

    private readonly Func<AWSCredentials> _find;
    private readonly Lock _lock = new();
    private Task? _lookup;
    private long _lookupStartedAt;
    private volatile ImmutableCredentials? _latest;

    // The SDK creates its STS client by reflection, so Native AOT must keep the constructors. A registered factory would not receive the credentials that
    // assume the role.
    [DynamicDependency(DynamicallyAccessedMemberTypes.PublicConstructors, typeof(AmazonSecurityTokenServiceClient))]
    [DynamicDependency(DynamicallyAccessedMemberTypes.PublicConstructors, typeof(AmazonSecurityTokenServiceConfig))]
    private S3CredentialSource(Func<AWSCredentials> find, string remedy) => (_find, Remedy) = (find, remedy);

    /// <summary>The remedy for missing or rejected credentials.</summary>
    public string Remedy { get; }

    /// <summary>Uses the keys that a function returns. It is called periodically, and may block or throw.</summary>
    public static S3CredentialSource OfKeys(Func<(string Id, string Secret, string? Token)> read, string remedy)
    {
        return new(Find, remedy);

        AWSCredentials Find()
        {
            var (id, secret, token) = read();
            return token is null ? new BasicAWSCredentials(id, secret) : new SessionAWSCredentials(id, secret, token);
        }
    }

    /// <summary>Uses the SDK's default chain.</summary>
    public static S3CredentialSource OfDefaultChain(string remedy) => new(static () => DefaultAWSCredentialsIdentityResolver.GetCredentials(), remedy);

    /// <summary>Uses the equivalent of a provider of the AWS SDK for Java. Returns null if there is none.</summary>
    public static S3CredentialSource? OfProvider(string javaClass, string remedy)
    {
        const string package = "software.amazon.awssdk.auth.credentials.";
        return javaClass switch
        {
            package + "DefaultCredentialsProvider" => OfDefaultChain(remedy),
            package + "EnvironmentVariableCredentialsProvider" => Of(static () => new EnvironmentVariablesAWSCredentials(), remedy),
            package + "ProfileCredentialsProvider" => Of(ReadProfile, remedy),
            package + "ContainerCredentialsProvider" => Of(static () => new GenericContainerCredentials(), remedy),
            package + "InstanceProfileCredentialsProvider" => Of(static () => new InstanceProfileAWSCredentials(), remedy),
            package + "WebIdentityTokenFileCredentialsProvider" => Of(AssumeRoleWithWebIdentityCredentials.FromEnvironmentVariables, remedy),
            _ => null,
        };
    }

    /// <summary>Returns the credentials of a role that these credentials assume.</summary>
    public S3CredentialSource AssumeRole(string arn, string sessionName, string? externalId) =>
        Of(() => new AssumeRoleAWSCredentials(_find(), arn, sessionName, new() { ExternalId = externalId }), $"{Remedy}, and allow them to assume {arn}");

    /// <summary>Looks up the credentials unless they are recent. Call before each request.</summary>
    /// <exception cref="IOException">The lookup failed; a <see cref="StoreSetupException"/> if it has never succeeded.</exception>
    public async Task RefreshAsync(TimeProvider time, CancellationToken cancellationToken)
    {
        try
        {
            await StartLookup(time).WaitAsync(LookupTimeout, time, cancellationToken);
        }
        catch (Exception error) when (error is not OutOfMemoryException)
        {
            cancellationToken.ThrowIfCancellationRequested();
            // The default chain lists the failure of each provider on further lines.
            var reason = error is TimeoutException ? "the lookup timed out" : error.Message.Split(['\r', '\n'])[0].Split(". ")[0].TrimEnd('.');
            var message = $"No AWS credentials were found ({reason}). {Remedy}";
            throw _latest is null ? new StoreSetupException(message, error) : new IOException(message, error);
        }
    }

    public override ImmutableCredentials GetCredentials() => _latest ?? throw new InvalidOperationException("The credentials have not been looked up.");

    // A provider of temporary credentials caches them and renews them before they expire. Other keys are read again, because they can be rotated.
    private static S3CredentialSource Of(Func<AWSCredentials> create, string remedy)
    {
        AWSCredentials? provider = null;
        return new(() => provider as RefreshingAWSCredentials ?? (provider = create()), remedy);
    }

    private static AWSCredentials ReadProfile()
    {
        var name = Environment.GetEnvironmentVariable("AWS_PROFILE") is { Length: > 0 } given ? given : "default";
        return new CredentialProfileStoreChain().TryGetAWSCredentials(name, out var credentials)
            ? credentials
            : throw new InvalidDataException($"the profile {name} does not exist");
    }

    private Task StartLookup(TimeProvider time)
    {
        lock (_lock)
        {
            if (_lookup is { IsCompleted: false } || (_lookup is { IsCompletedSuccessfully: true } && time.GetElapsedTime(_lookupStartedAt) < MaxAge))
                return _lookup;
            _lookupStartedAt = time.GetTimestamp();
            const TaskCreationOptions options = TaskCreationOptions.LongRunning | TaskCreationOptions.RunContinuationsAsynchronously;
            return _lookup = Task.Factory.StartNew(() => _latest = _find().GetCredentials(), CancellationToken.None, options, TaskScheduler.Default);
        }
    }
}
