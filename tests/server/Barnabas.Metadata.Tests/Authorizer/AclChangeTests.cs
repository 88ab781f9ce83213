using Barnabas.Metadata.Authorizer;
using Barnabas.Metadata.Image;
using Barnabas.Protocol;
using Barnabas.Protocol.Acls;
using Barnabas.Protocol.Messages;
using Microsoft.Extensions.Logging.Abstractions;
using static Barnabas.Protocol.Acls.AclOperation;
using static Barnabas.Protocol.Acls.AclPermissionType;
using static Barnabas.Protocol.Acls.PatternType;

namespace Barnabas.Metadata.Tests.Authorizer;

public sealed class AclChangeTests
{
    private const string Loopback = "0:0:0:0:0:0:0:1";
    private static readonly ResourceType[] Types = [ResourceType.Topic, ResourceType.Group];
    private static readonly string[] Names = ["a", "ab", "abc", "b", "ba", "*"];
    private static readonly AclOperation[] Operations = [Read, Write, Describe];

    [Fact]
    public void Authorizer_matches_a_naive_model_after_each_random_batch_of_changes()
    {
        foreach (var seed in TestSeeds.Range(30))
        {
            var random = new Random(seed);
            var allowsWithoutAcls = random.Next(2) == 0;
            var (authorizer, image, model) = (NewAuthorizer(allowsWithoutAcls), MetadataImage.Empty, new Dictionary<AclBinding, Uuid>());
            for (var batch = 0; batch < 60; batch++)
            {
                List<AclBinding> before = [.. model.Keys];
                var next = ApplyRandomBatch(random, image, model);
                // The next image shares memory with the one in force, which must not change.
                if (batch > 0)
                    AssertMatches(authorizer, before, allowsWithoutAcls, $"seed {seed}, before batch {batch}");
                authorizer.Apply((image = next).Acls);
                AssertMatches(authorizer, [.. model.Keys], allowsWithoutAcls, $"seed {seed}, after batch {batch}");
            }
        }
    }

    [Fact]
    public void Removing_an_ACL_keeps_the_same_ACL_with_another_spelling_of_its_host()
    {
        AclBinding java = new(ResourceType.Topic, "t", Literal, "User:alice", Loopback, Read, Deny);
        var image = Apply(MetadataImage.Empty, [AclsImage.Record(new(1, 1), java), AclsImage.Record(new(1, 2), java with { Host = "::1" })]);
        foreach (var removed in (Uuid[])[new(1, 1), new(1, 2)])
        {
            var authorizer = NewAuthorizer(allowsWithoutAcls: true);
            authorizer.Apply(Apply(image, [new RemoveAccessControlEntryRecord { Id = removed }]).Acls);
            Assert.False(authorizer.IsAllowed(KafkaPrincipal.User("alice"), Loopback, Read, ResourceType.Topic, "t", "", logIfDenied: false));
        }
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void Adding_an_ACL_to_many_allocates_little_and_a_check_allocates_nothing(bool sharesResource)
    {
        var authorizer = NewAuthorizer(allowsWithoutAcls: false);
        var image = Apply(MetadataImage.Empty, Enumerable.Range(1, 5000).Select(Acl));
        authorizer.Apply(image.Acls);
        var client = authorizer.Identify(KafkaPrincipal.User("u0"), Loopback);
        var isAllowed = false;

        var added = AllocatedBy(() => authorizer.Apply(Apply(image, [Acl(0)]).Acls));
        var checking = AllocatedBy(() => isAllowed = authorizer.IsAllowed(client, Read, ResourceType.Topic, "t0-x", "", true, true));

        Assert.InRange(added, 0, 16_000);
        Assert.Equal((true, 0), (isAllowed, checking));

        IMetadataRecord Acl(int i) =>
            AclsImage.Record(
                new(1, i),
                new(ResourceType.Topic, sharesResource ? "t0" : $"t{i}", Prefixed, sharesResource ? $"User:u{i}" : "User:u0", "*", Read, Allow)
            );
    }

    private static long AllocatedBy(Action action)
    {
        action();
        var before = GC.GetAllocatedBytesForCurrentThread();
        action();
        return GC.GetAllocatedBytesForCurrentThread() - before;
    }

    private static StandardAuthorizer NewAuthorizer(bool allowsWithoutAcls) =>
        new(new AuthorizerOptions(new HashSet<string>(), allowsWithoutAcls), NullLogger.Instance);

    private static MetadataImage Apply(MetadataImage image, IEnumerable<IMetadataRecord> records, bool fromSnapshot = false)
    {
        var delta = new MetadataDelta(image, fromSnapshot);
        foreach (var record in records)
            delta.Replay(record, 0);
        return delta.Apply(new MetadataProvenance(0, 0, 0));
    }

    private static MetadataImage ApplyRandomBatch(Random random, MetadataImage image, Dictionary<AclBinding, Uuid> model)
    {
        List<IMetadataRecord> records = [];
        for (var left = random.Next(1, 6); left > 0; left--)
        {
            AclBinding acl = new(
                Pick(Types),
                Pick(Names),
                Pick([Literal, Prefixed]),
                Pick(["User:alice", "User:bob", "User:*"]),
                Pick(["*", "*", "::1", Loopback, "10.0.0.1"]),
                Pick([.. Operations, All]),
                Pick([Allow, Allow, Deny])
            );
            if (random.Next(30) < model.Count)
                acl = model.Keys.ElementAt(random.Next(model.Count));
            records.Add(
                model.Remove(acl, out var id) ? new RemoveAccessControlEntryRecord { Id = id } : AclsImage.Record(model[acl] = Uuid.Random(random), acl)
            );
        }
        return random.Next(10) == 0 ? Apply(image, model.Select(acl => AclsImage.Record(acl.Value, acl.Key)), fromSnapshot: true) : Apply(image, records);

        T Pick<T>(T[] values) => values[random.Next(values.Length)];
    }

    private static void AssertMatches(StandardAuthorizer authorizer, List<AclBinding> acls, bool allowsWithoutAcls, string context)
    {
        var checks =
            from user in (string[])["alice", "carol"]
            from host in (string[])[Loopback, "10.0.0.1"]
            from type in Types
            from operation in Operations
            select (user, host, type, operation);
        foreach (var (user, host, type, operation) in checks)
        {
            foreach (var name in Names.Append("abcd"))
            {
                var ofResource = acls.FindAll(acl =>
                    acl.ResourceType == type
                    && (
                        acl.PatternType == Prefixed
                            ? name.StartsWith(acl.ResourceName, StringComparison.Ordinal)
                            : acl.ResourceName == name || acl.ResourceName == "*"
                    )
                );
                var own = ofResource.FindAll(acl =>
                    (acl.Principal == "User:*" || acl.Principal == "User:" + user) && (acl.Host == "*" || (acl.Host == "::1" ? Loopback : acl.Host) == host)
                );
                var isDenied = own.Exists(acl => acl.PermissionType == Deny && (acl.Operation == All || acl.Operation == operation));
                var isGranted = own.Exists(acl => acl.PermissionType == Allow && (acl.Operation == All || acl.Operation == operation || operation == Describe));
                var expected = ofResource.Count == 0 ? allowsWithoutAcls : isGranted && !isDenied;
                if (authorizer.IsAllowed(KafkaPrincipal.User(user), host, operation, type, name, "", logIfDenied: false) != expected)
                    Assert.Fail($"{context}: expected {expected} for {operation} on {type} {name} by {user} from {host}");
            }
        }
    }
}
