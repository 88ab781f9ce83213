using Barnabas.Cli.Tests.Support;
using Barnabas.Server;
using Barnabas.Testing;
using Barnabas.Tests.Support.Processes;

namespace Barnabas.Cli.Tests.Server;

/// <summary>Runs alone, because the location of the AWS profiles is process-wide.</summary>
[Collection(typeof(S3CredentialSourceTests))]
[CollectionDefinition(DisableParallelization = true)]
public sealed class S3CredentialSourceTests
{
    [Fact]
    public async Task A_rotated_profile_is_read_again()
    {
        const string provider = "storage.aws.credentials.provider.class=software.amazon.awssdk.auth.credentials.ProfileCredentialsProvider";
        var (time, token) = (new ManualTimeProvider(DateTimeOffset.UnixEpoch), TestContext.Current.CancellationToken);
        MinioServer.IsolateAwsSdk();
        using var file = new TemporaryFile("");
        Amazon.AWSConfigs.AWSProfilesLocation = file.Path;
        try
        {
            var source = new TieredBucket(S3RemoteStoreTests.Options("s3://bucket", provider), _ => null).ReadOptions().Credentials;
            foreach (var key in (string[])["first", "second"])
            {
                await File.WriteAllTextAsync(file.Path, $"[default]\naws_access_key_id={key}\naws_secret_access_key=secret\n", token);
                time.Advance(TimeSpan.FromMinutes(1));
                await source.RefreshAsync(time, token);
                Assert.Equal(key, (await source.GetCredentialsAsync()).AccessKey);
            }
        }
        finally
        {
            Amazon.AWSConfigs.AWSProfilesLocation = null;
        }
    }
}
