cmake_minimum_required(VERSION 3.16)
project(shop C)
enable_testing()

add_executable(shop shop.c)
foreach(name passes hurries passes_too)
  add_test(NAME ${name} COMMAND shop ${name})
endforeach()
