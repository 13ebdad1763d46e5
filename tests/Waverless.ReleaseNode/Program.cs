using Waverless.ReleaseNode;
using Waverless.ReleaseNode.Recording;

switch (args)
{
    case ["record", var folder, .. var settings]:
        await Recorder.RunAsync(folder, settings);
        return 0;
    case ["serve", .. var settings]:
        await UpdatedHost.RunAsync(settings);
        return 0;
    default:
        Console.Error.WriteLine(
            "Usage: record FOLDER [SETTING=VALUE...], or serve [SETTING=VALUE...]"
        );
        return 2;
}
