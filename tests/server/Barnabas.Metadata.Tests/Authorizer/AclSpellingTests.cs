using System.Globalization;
using System.Net;
using Barnabas.Metadata.Authorizer;
using Barnabas.Metadata.Image;
using Barnabas.Protocol;
using Barnabas.Protocol.Acls;
using Barnabas.Protocol.Messages;
using Barnabas.Tests.Support;
using Microsoft.Extensions.Logging.Abstractions;
using static Barnabas.Protocol.Acls.AclPermissionType;

namespace Barnabas.Metadata.Tests.Authorizer;

/// <summary>ACLs match in Java's spelling of hosts and subjects and in the spelling of Barnabas 0.1.0.</summary>
public sealed class AclSpellingTests
{
    private static readonly AuthorizerOptions Options = new(new HashSet<string>(), AllowsWithoutAcls: false);

    [Fact]
    public void Addresses_are_formatted_as_in_Java() =>
        GoldenPrincipals.Compare("Authorizer/golden/addresses.txt", row =>
            AclHosts.Format(
                row[1] == "0"
                    ? new IPAddress(Convert.FromHexString(row[0]))
                    : new IPAddress(Convert.FromHexString(row[0]), long.Parse(row[1], CultureInfo.InvariantCulture))
            )
        );

    [Theory]
    [InlineData("::1", "::1", true)]
    [InlineData("0:0:0:0:0:0:0:1", "::1", true)]
    [InlineData("fe80::a%2", "fe80::a%2", true)]
    [InlineData("10.0.0.1", "::ffff:10.0.0.1", true)]
    [InlineData("::2", "::1", false)]
    [InlineData("10.1", "10.0.0.1", false)]
    public void Compressed_and_uncompressed_host_addresses_both_match(string host, string client, bool matches)
    {
        Assert.Equal(matches, MayRead("a", Options, client, ("User:a", host, Allow)));
        Assert.Equal(!matches, MayRead("a", Options, client, ("User:a", "*", Allow), ("User:a", host, Deny)));
    }

    [Theory]
    [InlineData(@"CN=env\=prod", @"CN=env\=prod", true)]
    [InlineData(@"CN=env\=prod", "CN=env=prod", true)]
    [InlineData(@"CN=\#1\=\#2,O=Plant \#2\, Inc", @"CN=\#1=#2,O=Plant #2\, Inc", true)]
    [InlineData(@"CN=\ \ a\ \ ,O=b", @"CN=\  a \ ,O=b", true)]
    [InlineData("CN=#1a0161,C=#12023132", "2.5.4.3=#1a0161,2.5.4.6=#12023132", true)]
    [InlineData(@"CN=a\00", "CN=a\0", true)]
    [InlineData(@"CN=a\\\=b", @"CN=a\\=b", true)]
    [InlineData(@"CN=a\\\=b", @"CN=a\=b", false)]
    [InlineData(@"CN=a\=b", @"CN=a\\=b", false)]
    [InlineData(@"CN=a\,OU\=admins", "CN=a,OU=admins", false)]
    [InlineData(@"CN=a\+OU\=admins", "CN=a+OU=admins", false)]
    [InlineData(@"CN=a\\00", @"CN=a\00", false)]
    public void A_subject_matches_its_legacy_spelling_and_no_other_subject(string subject, string stored, bool matches)
    {
        Assert.Equal(matches, MayRead(subject, Options, "::1", ("User:" + stored, "*", Allow)));
        Assert.Equal(!matches, MayRead(subject, Options, "::1", ("User:*", "*", Allow), ("User:" + stored, "*", Deny)));
        Assert.Equal(matches, MayRead(subject, Options with { SuperUsers = new HashSet<string> { "User:" + stored } }, "::1"));
    }

    [Fact]
    public void An_ambiguous_legacy_spelling_of_a_principal_always_matches_in_Deny_ACLs_but_needs_mapping_rules_in_Allow_ACLs()
    {
        Assert.False(MayRead(@"line\#2", Options, "::1", ("User:*", "*", Allow), ("User:line#2", "*", Deny)));
        Assert.False(MayRead(@"line\#2", Options, "::1", ("User:line#2", "*", Allow)));
        Assert.True(MayRead(@"line\#2", Options with { MapsSubjects = true }, "::1", ("User:line#2", "*", Allow)));
    }

    private static bool MayRead(
        string user,
        AuthorizerOptions options,
        string client,
        params (string Principal, string Host, AclPermissionType Permission)[] acls
    )
    {
        var delta = new MetadataDelta(MetadataImage.Empty);
        var random = new Random(1);
        foreach (var (principal, host, permission) in acls)
        {
            delta.Replay(
                new AccessControlEntryRecord
                {
                    Id = Uuid.Random(random),
                    ResourceType = (sbyte)ResourceType.Topic,
                    ResourceName = "t",
                    PatternType = (sbyte)PatternType.Literal,
                    Principal = principal,
                    Host = host,
                    Operation = (sbyte)AclOperation.Read,
                    PermissionType = (sbyte)permission,
                },
                0
            );
        }
        var authorizer = new StandardAuthorizer(options, NullLogger.Instance);
        authorizer.Apply(delta.Apply(new MetadataProvenance(0, 0, 0)).Acls);
        var address = AclHosts.Format(IPAddress.Parse(client));
        return authorizer.IsAllowed(KafkaPrincipal.User(user), address, AclOperation.Read, ResourceType.Topic, "t", "Fetch", false);
    }
}
