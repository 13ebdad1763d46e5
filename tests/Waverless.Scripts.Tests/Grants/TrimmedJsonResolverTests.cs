using System.Text.Json;

namespace Waverless.Scripts.Grants;

public sealed class TrimmedJsonResolverTests
{
    private readonly JsonSerializerOptions _options = new()
    {
        TypeInfoResolver = new TrimmedJsonResolver(),
    };

    [Fact]
    public void Values_without_members_need_no_context() =>
        Assert.Equal("[1.5,null]", JsonSerializer.Serialize<decimal?[]>([1.5m, null], _options));

    [Theory]
    [InlineData(typeof(Price))]
    [InlineData(typeof(Price?))]
    [InlineData(typeof(List<Price>))]
    public void An_object_is_refused_with_its_name(Type type)
    {
        _options.MakeReadOnly();
        var refusal = Assert.Throws<NotSupportedException>(() => _options.GetTypeInfo(type));
        Assert.Matches(@"Add \S*Price\S* to a JsonSerializerContext", refusal.Message);
    }

    private readonly record struct Price(decimal Amount);
}
