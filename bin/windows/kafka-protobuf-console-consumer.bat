@echo off
call "%~dp0barnabas.bat" kafka-protobuf-console-consumer %*
exit /b %ERRORLEVEL%
