@echo off
rem The launcher for Windows. It takes the Java of JAVA_HOME, or else that on the PATH, if it is new enough.
setlocal
set "oldest_java=25"
set "too_old_java=0"
set "java="
if defined JAVA_HOME if exist "%JAVA_HOME%\bin\java.exe" set "java=%JAVA_HOME%\bin\java.exe"
if defined java call :consider
if defined java goto run
set "java=java"
call :consider
if defined java goto run
set "found=no Java was found in JAVA_HOME or on the PATH"
if %too_old_java% gtr 0 set "found=the newest Java found is Java %too_old_java%"
>&2 echo tidelog: Tidelog needs Java %oldest_java% or later, but %found%; get a JDK from https://adoptium.net and set JAVA_HOME to it.
exit /b 3

:run
set "heap="
if defined TIDELOG_HEAP set "heap=-Xmx%TIDELOG_HEAP%"
rem The jar version selects zstd-jni's JNI classes, as in libexec\options.sh.
"%java%" -XX:+ExitOnOutOfMemoryError -Dfile.encoding=UTF-8 --enable-native-access=ALL-UNNAMED --sun-misc-unsafe-memory-access=allow -Djdk.util.jar.version=21 %heap% %TIDELOG_JAVA_OPTS% -cp "%~dp0..\app\tidelog.jar;%~dp0..\libs\*;%CLASSPATH%" io.tidelog.cli.Tidelog %*
exit /b %errorlevel%

rem Clears the variable java unless it names a Java that is new enough. -fullversion starts no JVM.
:consider
set "java_build=0"
rem Without "call", cmd would remove the quotes from a path with parentheses.
for /f "tokens=2-4" %%a in ('call "%java%" -fullversion 2^>^&1') do if "%%a %%b"=="full version" set "java_build=%%~c"
rem Java 8 calls itself 1.8.
if "%java_build:~0,2%"=="1." set "java_build=%java_build:~2%"
for /f "delims=.+-" %%a in ("%java_build%") do set "java_found=%%a"
if %java_found% geq %oldest_java% exit /b
if %java_found% gtr %too_old_java% set "too_old_java=%java_found%"
set "java="
exit /b
