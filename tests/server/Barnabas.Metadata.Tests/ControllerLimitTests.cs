using Barnabas.Metadata.Controller;
using Barnabas.Protocol;
using Barnabas.Protocol.Messages;
using Barnabas.Tests.Support.Requests;

namespace Barnabas.Metadata.Tests;

public sealed class ControllerLimitTests
{
    [Fact]
    public void Metadata_cannot_grow_beyond_the_budget_until_some_is_deleted()
    {
        var harness = new ControllerHarness(maxMetadataBytes: 100 * MetadataBudget.ReplicaBytes);
        harness.StartBrokers(1);
        Assert.Equal(ErrorCode.None, harness.Create("first", 80, 1).ErrorCode);

        Assert.Equal(ErrorCode.PolicyViolation, Assert.Throws<KafkaException>(() => harness.Create("second", 80, 1)).ErrorCode);
        Assert.Equal(
            ErrorCode.PolicyViolation,
            harness.Fails(harness.Controller.AskAsync(ControllerHarness.Context, SampleResources.Acls("many", 1000))).ErrorCode
        );
        Assert.Null(harness.Image.Topics.Find("second"));

        harness.Run(harness.Controller.AskAsync(ControllerHarness.Context, new DeleteTopicsRequest { TopicNames = ["first"] }));
        Assert.Equal(ErrorCode.None, harness.Create("second", 80, 1).ErrorCode);
        Assert.Equal(ErrorCode.None, harness.Create("__consumer_offsets", 50, 1).ErrorCode);
    }

    [Fact]
    public void A_registration_that_repeats_a_feature_is_rejected_and_the_controller_stays_active()
    {
        var harness = new ControllerHarness();
        var broker = new BrokerRegistrationRequest { ClusterId = ControllerHarness.ClusterId, Features = [new(), new()] };
        var controller = new ControllerRegistrationRequest { Features = [new(), new()] };

        Assert.Equal(ErrorCode.InvalidRegistration, harness.Fails(harness.Controller.AskAsync(ControllerHarness.Context, broker)).ErrorCode);
        Assert.Equal(ErrorCode.InvalidRegistration, harness.Fails(harness.Controller.AskAsync(ControllerHarness.Context, controller)).ErrorCode);
        Assert.True(harness.Controller.IsActive);
    }

    [Fact]
    public void DeleteAcls_rejects_many_filters_for_the_same_ACLs_and_accepts_many_distinct_ones()
    {
        var harness = new ControllerHarness();
        harness.Run(harness.Controller.AskAsync(ControllerHarness.Context, SampleResources.Acls("topic", 1000)));

        Assert.Equal(ErrorCode.InvalidRequest, harness.Fails(DeleteAsync(_ => null)).ErrorCode);
        Assert.Equal(1000, harness.Image.Acls.ByBinding.Count);
        Assert.All(harness.Run(DeleteAsync(index => $"topic-{index}")).FilterResults, result => Assert.Single(result.MatchingAcls));
        Assert.Empty(harness.Image.Acls.ByBinding);

        Task<DeleteAclsResponse> DeleteAsync(Func<int, string?> nameOf)
        {
            var filters = Enumerable
                .Range(0, 1000)
                .Select(index => new DeleteAclsRequest.DeleteAclsFilter
                {
                    ResourceTypeFilter = 1,
                    ResourceNameFilter = nameOf(index),
                    PatternTypeFilter = 1,
                    PrincipalFilter = null,
                    HostFilter = null,
                    Operation = 1,
                    PermissionType = 1,
                });
            return harness.Controller.AskAsync(ControllerHarness.Context, new DeleteAclsRequest { Filters = [.. filters] });
        }
    }
}
