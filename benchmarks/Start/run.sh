#!/usr/bin/env bash
# Measures what the packages add to a start and to a compilation. See README.md.
set -euo pipefail
export LC_NUMERIC=C
feed=$(realpath "${1:?usage: run.sh FEED [start] [compile] [native]}")
shift
rows=${*:-start compile}
root=$(realpath "$(dirname "$0")/../..")
runs=${RUNS:-7}
port=${PORT:-26190}
packages=("$feed"/Waverless.AspNetCore.*.nupkg)
if [ ${#packages[@]} -ne 1 ] || [ ! -e "${packages[0]}" ]; then
  echo "$feed must contain exactly one version of Waverless.AspNetCore." >&2
  exit 2
fi
version=$(basename "${packages[0]#"$feed"/Waverless.AspNetCore.}" .nupkg)
work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT
cd "$work"

# Builds the sources in the folder $1 with the package. Further arguments go to MSBuild.
# $verb can replace `build`.
build() {
  cat > "$1/host.csproj" << XML
<Project Sdk="Microsoft.NET.Sdk.Web">
  <PropertyGroup>
    <TargetFramework>net10.0</TargetFramework>
    <Nullable>enable</Nullable>
    <ImplicitUsings>enable</ImplicitUsings>
    <RestorePackagesPath>$work/packages</RestorePackagesPath>
    <RestoreAdditionalProjectSources>$feed</RestoreAdditionalProjectSources>
    <ProvideCommandLineArgs>true</ProvideCommandLineArgs>
  </PropertyGroup>
  <ItemGroup Condition="'$1' != 'bare'">
    <PackageReference Include="Waverless.AspNetCore" Version="[$version]" />
  </ItemGroup>
  <Target Name="WriteArguments" AfterTargets="CoreCompile">
    <WriteLinesToFile File="arguments.rsp" Lines="@(CscCommandLineArgs)" />
  </Target>
</Project>
XML
  dotnet "${verb:-build}" "$@" -o "$1/bin" --disable-build-servers > build.log ||
    { cat build.log >&2; exit 1; }
}

# Prints the median and the range of the column $2 of the file $1.
spread() {
  cut -d' ' -f"$2" "$1" | sort -g |
    awk '{ v[NR] = $1 } END { printf "%s (%s to %s)", v[int((NR + 1) / 2)], v[1], v[NR] }'
}

smallest_host() {
  sed -n '/^var builder = WebApplication/,/^app.Run();/{p;/^app.Run();/q}' \
    "$root/src/Waverless.AspNetCore/README.md"
}

readme_host() {
  awk '/^```csharp/ { inside = 1; next } inside && /^```/ { exit } inside' "$root/README.md"
}

# Replaces app.Run(). HttpClient would add its own methods and memory.
probe() {
  cat << 'CS'
app.Start();
using var client = new System.Net.Sockets.TcpClient();
client.Connect(System.Net.IPAddress.Loopback, new Uri(app.Urls.First()).Port);
client.GetStream().Write("GET /hello/greet?name=Ada HTTP/1.0\r\nHost: localhost\r\n\r\n"u8);
var response = new StreamReader(client.GetStream()).ReadToEnd();
var methods = System.Runtime.JitInfo.GetCompiledMethodCount();
var time = Environment.CpuUsage.TotalTime.TotalMilliseconds;
Thread.Sleep(300);
var memory = Environment.WorkingSet >> 20;
Console.WriteLine($"{methods} {memory} {time:0}");
app.StopAsync().Wait();
return response.EndsWith("hello Ada", StringComparison.Ordinal) ? 0 : 1;
CS
}

measure_start() {
  mkdir bare smallest readme
  { smallest_host | sed '$d'; probe; } > smallest/Program.cs
  {
    readme_host | sed '/^app.Run();/,$d'
    probe | sed 's/"GET /"POST /; s/Host: localhost/&\\r\\nContent-Length: 0/'
    readme_host | sed '1,/^app.Run();/d'
  } > readme/Program.cs
  {
    echo 'var app = WebApplication.CreateBuilder(args).Build();'
    echo 'app.MapGet("/hello/greet", (string name) => $"hello {name}");'
    probe
  } > bare/Program.cs
  for host in bare smallest readme; do build "$host" -c Release; done
  for _ in $(seq "$runs"); do
    for host in bare smallest readme; do
      dotnet "$host/bin/host.dll" --contentRoot "$(mktemp -d -p "$work")" --urls http://127.0.0.1:0 \
        --Logging:LogLevel:Default=Error | grep '^[0-9]' >> "$host.txt"
    done
  done
  for host in bare smallest readme; do
    echo "start of the $host host: $(spread "$host.txt" 1) methods compiled," \
      "$(spread "$host.txt" 2) MiB resident, $(spread "$host.txt" 3) processor ms"
  done
}

# Starts a server. Prints the milliseconds until its first response, and its resident MiB 300 ms later.
first_response() {
  local began=${EPOCHREALTIME/./} response ended
  "$@" > server.log 2>&1 &
  server=$!
  until (: <> "/dev/tcp/127.0.0.1/$port") 2> /dev/null; do
    kill -0 "$server" || { cat server.log >&2; exit 1; }
    ((${EPOCHREALTIME/./} - began < 30000000)) ||
      { kill "$server"; echo "$1 did not open port $port within 30 s." >&2; exit 1; }
    sleep 0.002
  done
  response=$(curl -s -m 30 --noproxy '*' -X POST "http://127.0.0.1:$port/hello/greet?name=Ada") || true
  ended=${EPOCHREALTIME/./}
  sleep 0.3
  awk -v ms=$(((ended - began) / 1000)) '/VmRSS/ { print ms, int($2 / 1024) }' "/proc/$server/status"
  kill "$server"
  wait "$server" || true
  [ "$response" = 'hello Ada' ] || { echo "$1 responded with '$response'." >&2; exit 1; }
}

measure_native() {
  local here=$root/benchmarks/Start
  local options=(--urls "http://127.0.0.1:$port")
  command -v workerd > /dev/null || { echo "workerd is not installed. See $here/README.md." >&2; exit 1; }
  mkdir managed native objects
  readme_host | tee managed/Program.cs > native/Program.cs
  build managed -c Release
  verb=publish build native -p:PublishAot=true -p:IlcFoldIdenticalMethodBodies=false
  for _ in $(seq 0 "$runs"); do
    first_response dotnet managed/bin/host.dll --contentRoot "$work/managed" "${options[@]}" >> managed.txt
    first_response native/bin/host --contentRoot "$work/native" "${options[@]}" >> native.txt
    first_response workerd serve "$here/workerd.capnp" --socket-addr "http=127.0.0.1:$port" \
      --directory-path objects=objects >> workerd.txt
  done
  for host in managed native workerd; do
    # The first start creates the data.
    sed -i 1d "$host.txt"
    echo "restart of the $host host: $(spread "$host.txt" 1) ms to the first response," \
      "$(spread "$host.txt" 2) MiB resident"
  done
  workerd --version
}

# Prints the processor seconds of a new compiler process with the arguments in the file $1.
compile() {
  local TIMEFORMAT='%U %S'
  { time dotnet "$compiler" /noconfig "@$1" > compiler.log; } 2> time.txt || { cat compiler.log >&2; exit 1; }
  awk '{ print $1 + $2 }' time.txt
}

measure_compile() {
  mkdir hello template
  smallest_host > hello/Program.cs
  cp "$root"/src/Waverless.Templates/content/waverless/*.cs template
  for project in hello template; do
    build "$project" -p:EmitCompilerGeneratedFiles=true
    cd "$project"
    compiler=$(dotnet msbuild -getProperty:RoslynTargetsPath)/bincore/csc.dll
    grep -vE '^/(noconfig|generatedfilesout)' arguments.rsp > with.rsp
    grep -v '^/analyzer:.*/Waverless\.[^/]*$' with.rsp > without.rsp
    find obj -path '*/Waverless.Generators/*.cs' ! -name Waverless.Restart.g.cs >> without.rsp
    for _ in $(seq "$runs"); do
      with=$(compile with.rsp)
      without=$(compile without.rsp)
      echo "$with $without" | awk '{ printf "%.2f %.2f %.2f\n", $1, $2, $1 / $2 }' >> times.txt
    done
    echo "compilation of $project: $(spread times.txt 1) processor s," \
      "without our generators and analyzers $(spread times.txt 2), ratio $(spread times.txt 3)"
    cd ..
  done
}

for row in $rows; do
  case $row in
    start) measure_start ;;
    compile) measure_compile ;;
    native) measure_native ;;
    *) echo "Unknown row '$row'; expected 'start', 'compile' or 'native'." >&2; exit 2 ;;
  esac
done
