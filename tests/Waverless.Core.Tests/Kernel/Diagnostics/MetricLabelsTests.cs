using Waverless.Apps;

namespace Waverless.Diagnostics;

/// <summary>The number of metric series is limited, even with many apps.</summary>
public sealed class MetricLabelsTests
{
    private readonly MetricLabels _labels = new();

    [Fact]
    public void Apps_over_the_label_limit_share_the_label_other()
    {
        for (var i = 0; i < MetricLabels.AppsMax; i++)
        {
            Assert.Equal($"app-{i}", _labels.App($"app-{i}"));
        }

        Assert.Equal(MetricLabels.Other, _labels.App("late"));
        Assert.Equal(new FunctionLabels("other", "other"), _labels.Function(new("late", "f")));
        Assert.Equal("app-0", _labels.App("app-0"));
    }

    [Fact]
    public void Functions_over_the_label_limit_share_the_label_other()
    {
        for (var i = 0; i < MetricLabels.FunctionsMax; i++)
        {
            Assert.Equal(
                new("big", $"f{i}"),
                _labels.Function(new FunctionAddress("big", $"f{i}"))
            );
        }

        Assert.Equal(new FunctionLabels("big", "other"), _labels.Function(new("big", "late")));
        Assert.Equal(new FunctionLabels("big", "f0"), _labels.Function(new("big", "f0")));
    }

    [Fact]
    public void Concurrent_threads_do_not_exceed_the_label_limit()
    {
        var seen = new System.Collections.Concurrent.ConcurrentDictionary<string, bool>();
        Parallel.For(0, 10 * MetricLabels.AppsMax, i => seen[_labels.App($"app-{i}")] = true);

        Assert.Equal(MetricLabels.AppsMax + 1, seen.Count);
    }

    [Fact]
    public void Gauges_sum_the_apps_over_the_label_limit_and_skip_idle_apps()
    {
        var apps = Enumerable.Range(0, MetricLabels.AppsMax + 2).Select(i => ($"app-{i}", 1L));
        var measured = _labels
            .OfApps(apps.Prepend(("idle", 0L)).Prepend(("lazy", 0L)), (one, other) => one + other)
            .ToDictionary(app => app.Tags[0].Value!, app => app.Value);

        Assert.Equal(MetricLabels.AppsMax + 1, measured.Count);
        Assert.Equal(2, measured[MetricLabels.Other]);
        Assert.Equal(1, measured["app-0"]);
    }
}
