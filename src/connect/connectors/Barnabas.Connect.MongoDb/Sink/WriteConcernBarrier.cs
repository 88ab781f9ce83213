using Barnabas.Connect.MongoDb.Connections;
using Barnabas.Connect.MongoDb.Documents;
using MongoDB.Bson;
using MongoDB.Driver;

namespace Barnabas.Connect.MongoDb.Sink;

/// <summary>
/// Waits until earlier writes satisfy a write concern. Used for write concerns that require a number of members, a tag or journaling, because no read concern
/// can verify those.
/// </summary>
internal static class WriteConcernBarrier
{
    /// <exception cref="IOException">The write concern is not satisfied.</exception>
    public static async Task WaitAsync(IMongoCollection<BsonDocument> existing, WriteConcern concern, CancellationToken cancellationToken)
    {
        if (concern.Journal != true && concern.W is null or WriteConcern.WCount { Value: 1 } or WriteConcern.WMode { Value: "majority" })
            return;

        // A write that changes nothing waits for all earlier writes. This one also works for a time series, and needs only the insert privilege.
        var command = new BsonDocument { { "create", existing.CollectionNamespace.CollectionName }, { "writeConcern", concern.ToBsonDocument() } };
        BsonDocument response;
        try
        {
            response = await existing.Database.RunCommandAsync<BsonDocument>(command, ReadPreference.Primary, cancellationToken);
        }
        catch (MongoCommandException error) when (error is MongoWriteConcernException || error.Code == MongoErrors.NamespaceExists)
        {
            response = error.Result;
        }
        catch (MongoCommandException error)
        {
            throw new IOException($"the write concern could not be verified: {MongoErrors.Describe(error)}", error);
        }

        if (response.Field("writeConcernError") is BsonDocument failure)
            throw new IOException($"the write concern was not satisfied: {failure.Field("errmsg")}");
    }
}
