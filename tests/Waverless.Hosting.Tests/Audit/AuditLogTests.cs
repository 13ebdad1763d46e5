using Microsoft.Extensions.Logging.Abstractions;

namespace Waverless.Hosting.Audit;

/// <summary>The audit log keeps a limited number of entries.</summary>
public sealed class AuditLogTests : IDisposable
{
    private readonly string _folder = Directory.CreateTempSubdirectory("waverless-audit-").FullName;

    [Fact]
    public void The_audit_log_survives_a_restart_and_a_truncated_line()
    {
        Open().Add(new AuditEntry("ann", "::1", "POST x", "one", 200));
        File.AppendAllText(Path.Combine(_folder, "audit.jsonl"), "{\"id\":\"000");
        var log = Open();
        log.Add(new AuditEntry("bob", "::1", "POST x", "two", 200));
        Assert.Equal(["two", "one"], log.Read().Select(entry => entry.Target));
    }

    [Fact]
    public void The_oldest_entries_are_dropped_above_the_size_limit()
    {
        var log = Open();
        var target = new string('x', 2 * AuditLog.TargetCharsMax);
        var count = 3 * AuditLog.FileBytesMax / AuditLog.TargetCharsMax;
        for (var i = 0; i < count; i++)
        {
            log.Add(new AuditEntry($"{i}", "::1", "POST x", target, 200));
        }

        var kept = log.Read();
        Assert.Equal($"{count - 1}", kept[0].Who);
        Assert.InRange(kept.Count, 1_000, count - 1_000);
        Assert.Equal(AuditLog.TargetCharsMax, kept[0].Target.Length);
        Assert.All(
            Directory.GetFiles(_folder, "audit*"),
            file => Assert.InRange(new FileInfo(file).Length, 1, AuditLog.FileBytesMax + 1_024)
        );
    }

    public void Dispose() => Directory.Delete(_folder, recursive: true);

    private AuditLog Open() =>
        new(
            new NodeFolders(
                _folder,
                NullLogger<NodeFolders>.Instance,
                new AppProblems(),
                TimeProvider.System
            ),
            TimeProvider.System,
            NullLogger<AuditLog>.Instance
        );
}
