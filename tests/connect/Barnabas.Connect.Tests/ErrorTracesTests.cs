using System.Text;
using Barnabas.Connect.Converters;
using Barnabas.Connect.Data;
using Barnabas.Connect.ErrorHandling;
using Barnabas.Connect.Records;

namespace Barnabas.Connect.Tests;

public sealed class ErrorTracesTests
{
    [Fact]
    public void Each_error_has_its_own_message_and_stack()
    {
        var (traces, converter) = (new ErrorTraces(), JsonConverter.WithoutSchemas());
        foreach (var text in (string[])["oven", "pump", "{", "[1,x]", "[1,y]", "1 2", "1e99999999999", "oven"])
        {
            var error = Assert.Throws<DataException>(() => converter.ToConnectData("t", ConnectHeaders.Empty, Encoding.UTF8.GetBytes(text)));
            Assert.Equal(error.ToString(), traces.Of(error));
        }

        var unthrown = new DataException("", new FileNotFoundException("The file is missing.", "a.txt"));
        Assert.Equal(unthrown.ToString(), traces.Of(unthrown));
    }
}
