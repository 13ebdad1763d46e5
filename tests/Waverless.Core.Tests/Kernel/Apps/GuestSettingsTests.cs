using Waverless.Runtime;

namespace Waverless.Apps;

/// <summary>Settings that WebAssembly guests cannot use are rejected, with their line.</summary>
public sealed class GuestSettingsTests
{
    private static readonly AppTraits Guests = new(InstanceKind.Owned, true, CommitMode.Immediate)
    {
        SupportedSettings = RuntimeSettings.None,
    };
    private static readonly AppTraits Processes = new(
        InstanceKind.Shared,
        false,
        CommitMode.Atomic
    );

    [Theory]
    [InlineData("config: {RATE: '0.19'}", "Line 2: The function 'f' has 'config'")]
    [InlineData("sends: [g]", "Line 2: The function 'f' has 'sends'")]
    [InlineData("value: at_event", "Line 2: The function 'f' has 'value: at_event'")]
    public void A_setting_that_no_guest_can_use_is_rejected(string setting, string expected)
    {
        var app = Read(setting);

        var refused = Assert.Throws<AppRejectedException>(() =>
            GuestSettings.Check(app, Guests, Assert.Fail)
        );

        Assert.Equal(AppRejectionCode.ManifestInvalid, refused.Code);
        Assert.StartsWith(expected, Assert.Single(refused.Reasons), StringComparison.Ordinal);
        GuestSettings.Check(app, Processes, Assert.Fail);
    }

    [Fact]
    public void A_restored_app_keeps_running_with_a_warning()
    {
        var app = Read("config: {RATE: '0.19'}") with { IsRestored = true };
        var warnings = new List<string>();

        GuestSettings.Check(app, Guests, warnings.Add);

        Assert.Contains("'config'", Assert.Single(warnings), StringComparison.Ordinal);
    }

    [Fact]
    public void Batches_are_rejected_for_restored_apps_too()
    {
        var app = Read("batch: {events: 10}") with { IsRestored = true };

        var refused = Assert.Throws<AppRejectedException>(() =>
            GuestSettings.Check(app, Guests, Assert.Fail)
        );

        Assert.Contains("declares 'batch'", refused.Message, StringComparison.Ordinal);
    }

    private static AppPackage Read(string setting) =>
        AppPackage.Create(
            ManifestReader.Parse(
                $"fns:\n  f: {{{setting}}}\n  g: {{messages: }}\n",
                "app.yaml",
                "shop"
            )[0]
        );
}
