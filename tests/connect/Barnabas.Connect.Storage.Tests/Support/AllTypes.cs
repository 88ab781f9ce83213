namespace Barnabas.Connect.Storage.Tests.Support;

/// <summary>A schema with every column type, and schemaless values for it.</summary>
internal static class AllTypes
{
    public const string Schema = """
        {"type":"struct","fields":[
        {"field":"n","type":"int64"},{"field":"i8","type":"int8","optional":true},{"field":"i16","type":"int16","optional":true},
        {"field":"i32","type":"int32","default":5},{"field":"f","type":"float","optional":true},{"field":"d","type":"double","optional":true},
        {"field":"b","type":"boolean","optional":true},{"field":"s","type":"string","optional":true},{"field":"raw","type":"bytes","optional":true},
        {"field":"price","type":"bytes","name":"org.apache.kafka.connect.data.Decimal","parameters":{"scale":"2"},"optional":true},
        {"field":"date","type":"int32","name":"org.apache.kafka.connect.data.Date","optional":true},
        {"field":"time","type":"int32","name":"org.apache.kafka.connect.data.Time","optional":true},
        {"field":"at","type":"int64","name":"org.apache.kafka.connect.data.Timestamp","optional":true},
        {"field":"map","type":"map","keys":{"type":"string"},"values":{"type":"int32","optional":true},"optional":true},
        {"field":"grid","type":"array","optional":true,"items":{"type":"array","items":{"type":"struct","optional":true,"fields":[
        {"field":"inner","type":"struct","fields":[{"field":"x","type":"int32"}]}]}}}]}
        """;

    /// <summary>The members of a JSON object with every field except <c>n</c> and <c>raw</c>.</summary>
    public const string Fields = """
        "i8":-8,"i16":-16,"i32":32,"f":1.5,"d":24.1,"b":true,"s":"센서😀","price":-12.5,"date":19835,"time":1000,"at":1713763500123,
        "map":{"k":1,"l":null},"grid":[[{"inner":{"x":1}},null],[],[{"inner":{"x":2}}]]
        """;

    public static string Expected(bool isParquet) =>
        $$$"""
            {"n":0,"i8":-8,"i16":-16,"i32":32,"f":1.5,"d":24.1,"b":true,"s":"센서😀","raw":null,"price":"-12.50","date":"2024-04-22","time":"00:00:01",
            "at":"2024-04-22 05:25:00.123000+00:00","grid":[[{"inner":{"x":1} },null],[],[{"inner":{"x":2} }]],
            {{{(isParquet ? """ "map":[["k",1],["l",null]],"partition":0 """ : """ "map":{"k":1,"l":null} """)}}} }
            """;
}
