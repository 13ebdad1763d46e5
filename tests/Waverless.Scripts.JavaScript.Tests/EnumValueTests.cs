using System.Text;
using System.Text.Json;
using Waverless.Serialization;

namespace Waverless.Scripts.JavaScript;

public sealed class EnumValueTests
{
    [Theory]
    [InlineData("""{"day": 6, "access": 3, "days": [0, null]}""", null)]
    [InlineData("""{"day": 1, "access": 0}""", null)]
    [InlineData(
        """{"day": 7, "access": 1}""",
        "The value of 'day' is not defined in the enum DayOfWeek."
    )]
    [InlineData(
        """{"day": 1, "access": 4}""",
        "The value of 'access' is not defined in the enum FileAccess."
    )]
    [InlineData("""{"days": [1, -1]}""", "The value of 'days[1]' is not defined")]
    [InlineData(
        """{"next": {"day": 1}, "day": 7}""",
        "The required member 'next.access' is missing"
    )]
    public void A_result_with_an_undefined_enum_value_is_refused(string json, string? expected)
    {
        var type = JsonSerializerOptions.Web.GetTypeInfo(typeof(Plan));

        ScriptValues.FromScript(Encoding.UTF8.GetBytes(json), type, out var error);

        Assert.Equal(expected, error?.OfResult[..(expected?.Length ?? 0)]);
    }

    private sealed record Plan(DayOfWeek Day, FileAccess Access, DayOfWeek?[]? Days, Plan? Next);
}
