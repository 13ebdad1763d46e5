using System.Text;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;
using Waverless.Hosting.Checks;
using Waverless.Hosting.Cluster;
using Waverless.Hosting.Support;

namespace Waverless.Hosting;

/// <summary>Settings with which a host starts, although they are probably a mistake.</summary>
public sealed class DoubtfulSetupTests
{
    private const string NullFolder = """{"Waverless": {"DataFolder": null}}""";

    [Theory]
    [InlineData(NullFolder)]
    [InlineData("""{"Waverless": {"datafolder": {}, "DrainTimeout": "3s"}}""")]
    [ExpectsLog(LogId.SettingDoubtful)]
    public async Task A_null_data_folder_in_a_file_is_logged_and_shown_by_doctor(string json)
    {
        await using var node = await TestNode.StartAsync(_ => { }, builder => Add(builder, json));

        var finding = Assert.Single(FindSettings(node));

        Assert.Equal(FindingStatus.Warning, finding.Status);
        Assert.Contains("'Waverless:DataFolder' is null", finding.Description);
        Assert.Contains(finding.Description, node.Log.Of(LogLevel.Warning));
    }

    [Fact]
    public async Task A_null_data_folder_is_not_reported_if_code_selects_memory()
    {
        await using var called = await TestNode.StartAsync(
            waverless => waverless.UseMemory(),
            builder => Add(builder, NullFolder)
        );
        await using var configured = await TestNode.StartAsync(
            _ => { },
            TestNode.Settings(("DataFolder", null))
        );

        Assert.Empty(FindSettings(called));
        Assert.Empty(FindSettings(configured));
    }

    [Fact]
    public void An_unusable_address_in_the_configuration_is_a_warning_with_its_key()
    {
        using var configuration = new ConfigurationManager
        {
            ["Nodes:1:Addr"] = "http://10.0.0.1:2500",
            ["Nodes:1:Spec:0"] = "master",
            ["Nodes:1:Spec:1"] = "worker",
        };

        var file = ConfiguredNodes.Read(configuration.GetSection("Nodes"));

        Assert.StartsWith(
            "'Nodes:1:Addr': other nodes cannot connect",
            Assert.Single(file.Warnings)
        );
    }

    private static void Add(HostApplicationBuilder builder, string json) =>
        builder.Configuration.AddJsonStream(new MemoryStream(Encoding.UTF8.GetBytes(json)));

    private static IEnumerable<Finding> FindSettings(TestNode node) =>
        node
            .Services.GetRequiredService<NodeChecks>()
            .RunAll()
            .Where(one => one.Name == "settings");
}
