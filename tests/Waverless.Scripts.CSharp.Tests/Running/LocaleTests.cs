using System.Text.Json;

namespace Waverless.Scripts.CSharp.Running;

[Collection<SharedRules>]
public sealed class LocaleTests(RulesFixture rules)
{
    [FullRunTheory]
    [InlineData("de", "de-DE ¤ Monday FirstFourDayWeek 05.03.2024 März")]
    [InlineData("en", "en-US ¤ Sunday FirstDay")]
    [InlineData("en-AU", "$ Monday")]
    [InlineData("en-ZA", "en-ZA R ")]
    [InlineData("nb-NO", "nb-NO kr ")]
    [InlineData("hr-HR", "hr-HR € ")]
    [InlineData("th", "5/3/2567 มีนาคม")]
    [InlineData("fa-IR", "1402/12/15 اسفند")]
    [InlineData("ar-SA", "شعبان")]
    public async Task A_culture_has_the_data_that_the_engine_lacks(string name, string expected) =>
        Assert.Contains(expected, await ReadAsync("describe", $"\"{name}\""));

    [FullRunTheory]
    [InlineData("Asia/Jerusalem", "2025-03-28T00:00Z", "1")]
    [InlineData("Asia/Jerusalem", "2025-10-25T23:00Z", "-1")]
    [InlineData("Africa/Cairo", "2024-10-31T21:00Z", "-1")]
    [InlineData("America/Santiago", "2024-04-07T03:00Z", "-1")]
    [InlineData("America/Santiago", "2024-09-08T04:00Z", "1")]
    [InlineData("America/Nuuk", "2025-03-30T01:00Z", "1")]
    [InlineData("Europe/Berlin", "2025-03-30T01:00Z", "1")]
    public async Task A_zone_changes_its_clocks_at_the_legal_time(
        string zone,
        string time,
        string hours
    ) => Assert.Equal(hours, await rules.Host.CallAsync("rules/jump", $"[\"{zone}\",\"{time}\"]"));

    [FullRunFact]
    public async Task A_generated_regex_uses_its_own_culture_and_not_the_current_one() =>
        Assert.Equal("I- -İ", await ReadAsync("cases", null));

    private async Task<string?> ReadAsync(string function, string? input) =>
        JsonSerializer.Deserialize<string>(await rules.Host.CallAsync($"rules/{function}", input));
}
