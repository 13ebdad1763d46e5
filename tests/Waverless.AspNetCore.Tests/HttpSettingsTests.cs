using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Waverless.Apps;

namespace Waverless.AspNetCore;

public sealed class HttpSettingsTests
{
    [Fact]
    public void By_default_loopback_callers_have_the_view_role_and_no_api_keys_exist()
    {
        using var services = new ServiceCollection().BuildServiceProvider();

        var options = HttpSettings.Read(services, null);

        Assert.Equal(ManagementRole.View, options.LoopbackRole);
        Assert.Empty(options.ApiKeys);
    }

    [Fact]
    public void Api_keys_roles_and_other_options_are_read_from_configuration()
    {
        var options = Read(
            null,
            ("LoopbackRole", "deploy"),
            ("RequireApiKeyOnLoopback", "true"),
            ("ApiKeys:0", "secret"),
            ("Keys:0:Name", "ann"),
            ("Keys:0:Key", "ann's"),
            ("Keys:0:Role", "Operate"),
            ("BackupFolder", "/backups"),
            ("DirectSilenceMax", "00:01:00")
        );

        Assert.Equal(ManagementRole.Deploy, options.LoopbackRole);
        Assert.True(options.RequireApiKeyOnLoopback);
        Assert.Equal(["secret"], options.ApiKeys);
        Assert.Equal([new ManagementKey("ann", "ann's", ManagementRole.Operate)], options.Keys);
        Assert.Equal("/backups", options.BackupFolder);
        Assert.Equal(TimeSpan.FromMinutes(1), options.DirectSilenceMax);
    }

    [Fact]
    public void Options_set_in_code_override_the_configuration()
    {
        var options = Read(
            options => options.LoopbackRole = ManagementRole.Operate,
            ("LoopbackRole", "Deploy")
        );

        Assert.Equal(ManagementRole.Operate, options.LoopbackRole);
    }

    [Fact]
    public void An_unknown_role_throws_an_error_that_names_the_setting()
    {
        var refusal = Assert.Throws<InvalidOperationException>(() =>
            Read(null, ("LoopbackRole", "everything"))
        );

        Assert.Contains("Waverless:Http:LoopbackRole", refusal.Message, StringComparison.Ordinal);
    }

    [Fact]
    public void Configuring_package_limits_does_not_change_the_shared_defaults()
    {
        var entries = PackageLimits.Default.EntriesMax;

        var options = Read(null, ("Packages:EntriesMax", "1"));

        Assert.Equal(entries, options.Packages.EntriesMax);
        Assert.Equal(entries, PackageLimits.Default.EntriesMax);
    }

    private static WaverlessHttpOptions Read(
        Action<WaverlessHttpOptions>? configure,
        params (string Key, string Value)[] settings
    )
    {
        var configuration = new ConfigurationBuilder()
            .AddInMemoryCollection(
                settings.ToDictionary(
                    item => $"{HttpSettings.Section}:{item.Key}",
                    string? (item) => item.Value
                )
            )
            .Build();
        using var services = new ServiceCollection()
            .AddSingleton<IConfiguration>(configuration)
            .BuildServiceProvider();
        return HttpSettings.Read(services, configure);
    }
}
