using Microsoft.Extensions.DependencyInjection;
using Waverless.Hosting.Support;

namespace Waverless.Hosting.Checks;

/// <summary>Findings about a node contain an explanation and a suggested fix.</summary>
public sealed class FindingTests
{
    private static readonly DateTimeOffset Now = DateTimeOffset.UnixEpoch.AddYears(50);

    [Theory]
    [InlineData("10.0.3", "10.0.3", "Ok")]
    [InlineData("10.0.3", "10.0.2", "Ok")]
    [InlineData("10.0.3", null, "Ok")]
    [InlineData("10.0.3", "10.0.15", "Warning")]
    public void A_runtime_older_than_the_build_runtime_produces_a_warning(
        string runs,
        string? built,
        string standing
    ) => Check(MachineChecks.CheckRuntime(Version.Parse(runs), built), standing);

    [Theory]
    [InlineData(false, false, "IPv6")]
    [InlineData(false, true, "IPv6")]
    [InlineData(true, true, "Windows")]
    [InlineData(true, false, "libmsquic")]
    public void Missing_QUIC_is_explained_by_its_cause(bool hasIPv6, bool isWindows, string cause)
    {
        var (found, fix) = MachineChecks.ExplainMissingQuic(hasIPv6, isWindows);

        Assert.StartsWith(cause, found, StringComparison.Ordinal);
        Assert.Contains(cause, fix, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData(50, "Ok")]
    [InlineData(4, "Warning")]
    public void Low_disk_space_produces_a_warning(long free, string standing) =>
        Check(MachineChecks.CheckDiskSpace(free, 100), standing);

    [Theory]
    [InlineData(1, "Ok")]
    [InlineData(30, "Warning")]
    public void A_slow_disk_flush_produces_a_warning(int ms, string standing) =>
        Check(MachineChecks.CheckFlushTime(TimeSpan.FromMilliseconds(ms)), standing);

    [Theory]
    [InlineData(28, "Free space")]
    [InlineData(30, "write access")]
    public void The_advice_for_a_failed_write_follows_the_error_code(int code, string advice) =>
        Assert.Contains(
            advice,
            MachineChecks.ExplainWriteFailure("data", new IOException("", code)).Fix
        );

    [Theory]
    [InlineData(2, "failed: x.")]
    [InlineData(5, "failed: x. And 3 more.")]
    public void A_list_of_failing_work_counts_the_entries_that_it_omits(int count, string end)
    {
        var work = new Concurrency.FailingWork(Concurrency.WorkKind.Progress, "a", 1, "x");

        Assert.EndsWith(
            end,
            Concurrency.FailingWork.Describe([.. Enumerable.Repeat(work, count)], 2)
        );
    }

    [Theory]
    [InlineData(100, "Ok")]
    [InlineData(10, "Warning")]
    [InlineData(-1, "Problem")]
    public void An_expiring_certificate_is_a_warning_and_an_expired_certificate_is_a_problem(
        int days,
        string standing
    ) => Check(NodeChecks.CheckCertificate(Now.AddDays(days), Now), standing);

    [Fact]
    public async Task The_machine_checks_include_the_CRIU_check()
    {
        await using var node = await TestNode.StartAsync(w => w.UseMemory());
        var findings = node.Services.GetRequiredService<MachineChecks>().RunAll();
        Assert.Contains(MachineChecks.CheckCriu(), findings);
    }

    [Theory]
    [InlineData("data", "Production", null, true)]
    [InlineData("..data", "Staging", "true", true)]
    [InlineData("../site-data", "Production", null, false)]
    [InlineData("data", "Development", null, false)]
    [InlineData("data", "Production", "false", false)]
    public async Task A_data_folder_in_the_watched_content_root_produces_a_warning(
        string data,
        string environment,
        string? reloads,
        bool warns
    )
    {
        using var folder = new TempFolder();
        await using var node = await TestNode.StartAsync(
            w => w.Configure(options => options.DataFolder = data),
            host =>
            {
                host.Environment.ContentRootPath = Path.Combine(folder.Path, "site");
                host.Environment.EnvironmentName = environment;
                host.Configuration["hostBuilder:reloadConfigOnChange"] = reloads;
            }
        );

        var findings = node.Services.GetRequiredService<NodeChecks>().RunAll();

        Assert.Equal(
            warns,
            findings.Any(one => one is { Name: "content root", Status: FindingStatus.Warning })
        );
    }

    private static void Check(Finding finding, string standing)
    {
        Assert.Equal(standing, finding.Status.ToString());
        Assert.Equal(standing == "Ok", finding.Fix is null);
        Assert.Equal(standing == "Ok", finding.Impact is null);
    }
}
