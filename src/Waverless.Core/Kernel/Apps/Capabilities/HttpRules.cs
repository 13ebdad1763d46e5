using Waverless.Runtime;

namespace Waverless.Apps;

/// <summary>How the functions of a guest receive requests and write responses.</summary>
[Flags]
internal enum GuestHttp
{
    None = 0,

    /// <summary>Through environment variables and the standard streams.</summary>
    Command = 1,

    /// <summary>Through host functions that were designed for streams.</summary>
    Streams = 2,

    /// <summary>The guest can ask for its response to be sent while it runs.</summary>
    Flushes = 4,

    /// <summary>As a web server does. The node neither decodes bodies nor detects media types.</summary>
    Handler = 8,
}

/// <summary>Whether a function receives the requests for the paths below it.</summary>
internal enum PathClaim
{
    None,

    /// <summary>Only if no endpoint or fallback of the host matches.</summary>
    Unmatched,

    Owned,
}

/// <summary>Applies the defaults of a runtime to <c>paths</c> and <c>stream</c>.</summary>
internal static class HttpRules
{
    /// <summary>
    /// Declared length up to which a body is received before its guest starts, so that ordinary requests
    /// occupy no thread while they arrive.
    /// </summary>
    private const int ReceivedBytesMax = 64 << 10;

    extension(DeployedFunction function)
    {
        public bool Uses(GuestHttp any) => (function.App.Traits.Http & any) != 0;

        public PathClaim ClaimOf(HttpTrigger trigger) =>
            !function.App.Traits.ReadsRequests || trigger.OwnsPaths == false ? PathClaim.None
            : trigger.OwnsPaths == true || trigger.IsAny || function.Uses(GuestHttp.Handler)
                ? PathClaim.Owned
            : function.Uses(GuestHttp.Command) && function.Manifest.Home?.RouteSegment is null
                ? PathClaim.Unmatched
            : PathClaim.None;

        /// <summary>Returns the strongest claim of the function's triggers.</summary>
        public PathClaim StrongestClaim()
        {
            var strongest = PathClaim.None;
            foreach (var trigger in function.Manifest.Http)
            {
                strongest = (PathClaim)Math.Max((int)strongest, (int)function.ClaimOf(trigger));
            }

            return strongest;
        }

        /// <summary>
        /// Returns whether the function sees a path divided into its own part and the part below. Requests
        /// that 1.0.0 served keep their whole path in one piece.
        /// </summary>
        public bool SeesDividedPath(HttpTrigger trigger, ReadOnlySpan<char> below) =>
            function.Uses(GuestHttp.Streams)
            || function.ClaimOf(trigger) switch
            {
                PathClaim.Owned => true,
                PathClaim.Unmatched => below.Length > 1,
                _ => false,
            };

        public bool IsStreamed(HttpTrigger trigger) =>
            trigger.Stream is { } mode ? mode != StreamMode.Off : function.Uses(GuestHttp.Streams);
    }

    /// <summary>Returns whether a guest that streams starts before its body has arrived.</summary>
    /// <param name="trigger">Trigger of the request.</param>
    /// <param name="bodyBytes">Declared length of the body. Null if it is unknown.</param>
    public static bool StartsEarly(HttpTrigger? trigger, long? bodyBytes) =>
        bodyBytes is null or > ReceivedBytesMax || trigger?.Stream == StreamMode.Duplex;

    /// <summary>Returns the end of a sentence for each setting that the runtime cannot apply.</summary>
    public static IEnumerable<string> FindUnsupported(FunctionManifest function, AppTraits traits)
    {
        if (!traits.ReadsRequests && function.Http.Any(http => http.OwnsPaths == true))
        {
            yield return "has 'paths: true', but its code cannot read the path of a request. Remove 'paths'.";
        }

        if (
            traits.Http == GuestHttp.None
            && function.Http.Any(http => http.Stream > StreamMode.Off)
        )
        {
            yield return "has 'stream', which needs a WASI command, a component or a module that imports "
                + "'waverless'. Remove 'stream'. A process can stream with 'call: direct'.";
        }

        if (traits.Http.HasFlag(GuestHttp.Handler) && function.Http.Any(http => http.IsCgi))
        {
            yield return "has 'answer: cgi', but sets its headers through wasi:http. Remove 'answer'.";
        }
    }
}
