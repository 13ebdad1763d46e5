using System.Globalization;
using System.Runtime.CompilerServices;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Routing;
using Waverless.AspNetCore.Problems;
using Waverless.Hosting.Api;
using Waverless.Kv;
using Waverless.Maintenance;

namespace Waverless.AspNetCore.Management;

/// <summary>
/// Routes for integrity checks and backups of a node's store. At most one check and one backup run at
/// a time.
/// </summary>
internal sealed class MaintenanceRoutes(
    NodeAccess node,
    WaverlessHttpOptions options,
    TimeProvider time
)
{
    private static readonly string[] Post = [HttpMethods.Post];

    private readonly string? _backupFolder = options.BackupFolder;
    private readonly StrongBox<int> _checks = new();
    private readonly StrongBox<int> _backups = new();

    public void Map(IEndpointRouteBuilder routes, ManagementGuard guard)
    {
        routes.MapMethods(
            "/_waverless/api/v1/integrity-check",
            Post,
            guard.Protect(
                StoreFailures.HandleErrors(context => CountAsync(context, _checks, CheckAsync))
            )
        );
        routes.MapMethods(
            "/_waverless/api/v1/backups",
            Post,
            guard.Protect(
                context => CountAsync(context, _backups, BackUpAsync),
                ManagementRole.Deploy
            )
        );
    }

    /// <summary>
    /// Handles a request and counts it as running until its response starts. If the request were
    /// counted any longer, the client's next request could be rejected as concurrent.
    /// </summary>
    private static async Task CountAsync(
        HttpContext context,
        StrongBox<int> running,
        Func<HttpContext, int, Task> response
    )
    {
        var isCounted = 1;
        context.Response.OnStarting(() =>
        {
            Release();
            return Task.CompletedTask;
        });
        try
        {
            await response(context, Interlocked.Increment(ref running.Value));
        }
        finally
        {
            Release();
        }

        void Release() =>
            Interlocked.Add(ref running.Value, -Interlocked.Exchange(ref isCounted, 0));
    }

    private async Task CheckAsync(HttpContext context, int count)
    {
        if (count > 1)
        {
            await RejectBusyAsync(context, "An integrity check");
            return;
        }

        var report = await node.Maintenance.VerifyAsync(context.RequestAborted);
        await ManagementResponse.WriteAsync(
            context,
            new IntegrityInfo(
                report.IsSound,
                report.Partitions,
                report.Records,
                report.Bytes,
                report.DefectCount,
                [.. report.Defects]
            )
        );
    }

    private async Task BackUpAsync(HttpContext context, int count)
    {
        if (_backupFolder is null)
        {
            await ProblemWriter.WriteAsync(
                context,
                StatusTable.BackupsOff,
                "No backup folder is configured. Set WaverlessHttpOptions.BackupFolder."
            );
            return;
        }

        var name = context.Request.Query["name"].ToString();
        name = name.Length > 0 ? name : BackupName.Of(time.GetUtcNow());
        if (BackupName.Validate(name) is { } reason)
        {
            await ProblemWriter.WriteAsync(context, StatusTable.BadRequest, reason);
        }
        else if (count > 1)
        {
            await RejectBusyAsync(context, "A backup");
        }
        else
        {
            await BackUpAsync(context, _backupFolder, name);
        }
    }

    private async Task BackUpAsync(HttpContext context, string parent, string name)
    {
        try
        {
            Directory.CreateDirectory(parent);
            var report = await node.Maintenance.BackupAsync(
                Path.Combine(Path.GetFullPath(parent), name),
                context.RequestAborted
            );
            await ManagementResponse.WriteAsync(context, Describe(report, name));
        }
        catch (StorageException failure)
        {
            var kind = failure.Error switch
            {
                StorageError.FolderUnusable => StatusTable.BackupRejected,
                StorageError.Unsupported => StatusTable.BackupsOff,
                _ => StoreFailures.KindOf(failure),
            };
            await ProblemWriter.WriteAsync(context, kind, failure.Message);
        }
        catch (Exception failure) when (failure is IOException or UnauthorizedAccessException)
        {
            var kind = DiskErrors.IsFull(failure)
                ? StatusTable.StorageFull
                : StatusTable.BackupRejected;
            await ProblemWriter.WriteAsync(context, kind, failure.Message);
        }
    }

    private static BackupInfo Describe(BackupReport report, string name) =>
        new(
            name,
            report.Folder,
            new Timestamp(report.CreatedUtc.ToString("O", CultureInfo.InvariantCulture)),
            report.Incarnation,
            report.Files,
            report.Bytes,
            [
                .. from one in report.Partitions
                select new BackupPartitionInfo(one.Id.App, one.Id.Number, one.Revision),
            ]
        );

    private static Task RejectBusyAsync(HttpContext context, string what) =>
        ProblemWriter.WriteAsync(
            context,
            StatusTable.MaintenanceBusy,
            what + " is already running. Only one can run at a time."
        );
}

/// <summary>
/// Creates and validates names of backups. A valid name is a single folder name, so a backup is
/// always directly below the configured folder.
/// </summary>
internal static class BackupName
{
    /// <summary>Maximum length of a name, in characters.</summary>
    public const int CharsMax = 128;

    /// <summary>Returns the default name of a backup made at the given time.</summary>
    public static string Of(DateTimeOffset moment) =>
        moment.UtcDateTime.ToString("yyyyMMdd-HHmmss", CultureInfo.InvariantCulture);

    /// <summary>Returns the reason why a name is invalid. Null if the name is valid.</summary>
    public static string? Validate(string name) =>
        name.Length is > 0 and <= CharsMax
        && char.IsAsciiLetterOrDigit(name[0])
        && name.All(c => char.IsAsciiLetterOrDigit(c) || c is '-' or '_' or '.')
        && !name.EndsWith(".partial", StringComparison.Ordinal)
            ? null
            : $"The backup name ({name.Length} characters) is invalid; expected 1 to {CharsMax} "
                + "letters, digits, '-', '_' or '.', beginning with a letter or a digit, and not "
                + "ending in '.partial'.";
}
