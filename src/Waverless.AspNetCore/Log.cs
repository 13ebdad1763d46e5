using System.Diagnostics.CodeAnalysis;
using System.Net;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.Logging;

namespace Waverless.AspNetCore;

/// <summary>Log messages of the HTTP endpoints, event ids 5000 to 5099.</summary>
[ExcludeFromCodeCoverage]
internal static partial class Log
{
    [LoggerMessage(
        5000,
        LogLevel.Warning,
        "Refused the management request {Path} from {Remote}: {Code}",
        EventName = "ManagementRefused"
    )]
    public static partial void ManagementRefused(
        ILogger logger,
        PathString path,
        IPAddress? remote,
        string code
    );

    [LoggerMessage(
        5001,
        LogLevel.Information,
        "Uploaded {App}, version {Version}",
        EventName = "Uploaded"
    )]
    public static partial void Uploaded(ILogger logger, string app, string version);

    [LoggerMessage(
        5002,
        LogLevel.Warning,
        "Rejected an upload: {Reason}",
        EventName = "UploadRejected"
    )]
    public static partial void UploadRejected(ILogger logger, string? reason);

    [LoggerMessage(
        5003,
        LogLevel.Error,
        "Could not write the package of {App} to the data folder",
        EventName = "PackageNotKept"
    )]
    public static partial void PackageNotKept(ILogger logger, Exception failure, string app);

    [LoggerMessage(
        5004,
        LogLevel.Information,
        "Rolled {App} back to version {Version}",
        EventName = "RolledBack"
    )]
    public static partial void RolledBack(ILogger logger, string app, string version);

    [LoggerMessage(
        5005,
        LogLevel.Warning,
        "Refused more than {Count} management requests within a minute. Further refusals are not logged",
        EventName = "MoreRefused"
    )]
    public static partial void MoreRefused(ILogger logger, int count);

    [LoggerMessage(
        5010,
        LogLevel.Information,
        "Functions are available at {Address}/APP/FUNCTION, the dashboard at {Dashboard}",
        EventName = "ListensWithDashboard"
    )]
    public static partial void ListensWithDashboard(
        ILogger logger,
        string address,
        string dashboard
    );

    [LoggerMessage(
        5011,
        LogLevel.Information,
        "Functions are available at {Address}/APP/FUNCTION",
        EventName = "Listens"
    )]
    public static partial void Listens(ILogger logger, string address);
}
